// A topic that was created again may have another number of partitions. The records that wait for
// it are then in the wrong queues, and would be stored apart from the later records of their keys.
import { present } from "@stratalog/base";
import { decodeBatch, MESSAGE_ID_HEADER, partitionOfKey } from "@stratalog/record-batch";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { BufferMemory } from "./buffer-memory.ts";
import { appendsOf } from "./core/key-queue.ts";
import type { WaitedRecord } from "./core/partition-queue.ts";
import { isWaiting, type ProduceBatch } from "./core/produce-batch.ts";
import type { ProducerTopic } from "./producer-topic.ts";
import type { Sender } from "./sender.ts";

/** A topic's queues, the topic as it is now, and the parts of the producer that a move concerns. */
interface Move {
  readonly topic: ProducerTopic;
  readonly known: KnownTopic;
  readonly memory: BufferMemory;
  readonly sender: Pick<Sender, "prepare" | "markDirty">;
}

/** Moves all waiting records to their new partitions. Does nothing while a batch is on its way. */
export function moveMisplacedRecords(move: Move): void {
  const { topic, known, memory, sender } = move;
  const queues = topic.choosingQueues;
  if (!queues.every(({ sequencer }) => sequencer.batches().every(isWaiting))) return;
  const taken = queues.flatMap((queue) => {
    queue.closeAll();
    return queue.sequencer.batches().map((batch) => ({ queue, batch }));
  });
  // Each earlier send has named the old topic's id, so the new topic has none of these records.
  for (const { queue, batch } of taken) queue.sequencer.giveUp(batch);
  for (const { batch } of taken) for (const append of batch.appends ?? []) append.onEnd?.();
  topic.chooseFor(known);
  for (const { queue, batch } of taken) {
    if (batch.appends === undefined) moveRecords(move, batch, queue.partition);
    else moveAppends(move, batch);
    memory.giveBack(batch.bufferedBytes);
  }
  const listeners = taken.flatMap(({ batch }) => batch.settledListeners);
  let pendingCount = 0;
  const onSettled = (): void => {
    if (--pendingCount === 0) for (const listener of listeners) listener();
  };
  for (const queue of topic.choosingQueues) {
    pendingCount += queue.onSettled(onSettled);
    sender.markDirty(queue);
  }
}

function moveRecords(
  { topic, known, memory, sender }: Move,
  batch: ProduceBatch,
  partition: number,
): void {
  const count = known.leaders.length;
  const waiters = batch.waiters[Symbol.iterator]();
  const records = Array.from(decodeBatch(batch.bytes), (record): WaitedRecord => {
    return { record, ...present(waiters.next().value, "the waiter of a record") };
  });
  const partitionOf = ({ record: { key, headers } }: WaitedRecord, index: number): number => {
    if (batch.named?.has(index) === true) return partition;
    const id = batch.hasIds ? headers?.find((each) => each.key === MESSAGE_ID_HEADER) : undefined;
    const chosenBy = key ?? id?.value ?? null;
    return chosenBy === null ? partition % count : partitionOfKey(chosenBy, count);
  };
  for (const [target, moved] of Map.groupBy(records, partitionOf)) {
    const queue = topic.queue(target);
    const adopted = queue.adopt(batch, moved);
    memory.take(adopted.bufferedBytes);
    sender.prepare(queue, adopted);
  }
}

function moveAppends({ topic, known, memory }: Move, batch: ProduceBatch): void {
  for (const queued of appendsOf(batch)) {
    const key = present(queued.records[0]?.key, "the key of an append");
    memory.take(topic.keyQueues(known, key).add(queued, false, batch.createdMs).grownBytes);
  }
}
