import { present } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import { JoinMerge, type Turn } from "./core/join-merge.ts";
import { WorkScheduler } from "./core/work-scheduler.ts";
import { EndQueries, type EndQueriesOptions } from "./end-queries.ts";
import type { RecordWork } from "./handler-calls.ts";
import { JoinInput } from "./join-input.ts";
import type { HandledRecord } from "./partition-run.ts";
import type { PartitionTable } from "./partition-table.ts";

/** Which topics a run joins, and by which time. */
export interface JoinSettings {
  readonly topics: readonly string[];
  readonly timeMsOf: (record: ConsumedRecord<unknown, unknown>) => number;
}

interface JoinSchedulerOptions extends JoinSettings, EndQueriesOptions {
  readonly table: PartitionTable;
  readonly concurrency: number;
}

/** The same partition of each topic. */
interface Join<Key, Value> {
  readonly inputs: readonly JoinInput[];
  readonly merge: JoinMerge<RecordWork<Key, Value>>;
  /** The last decision other than "busy". */
  turn: Turn<RecordWork<Key, Value>>;
  /** Whether a record has had its turn since the last `watch`. */
  hasMoved: boolean;
  /** Whether it is among those that decide before the next work starts. */
  isChanged: boolean;
}

/**
 * A scheduler for topics that share their states. Of each partition number it queues only the work
 * that `JoinMerge` has chosen. The others stay in their windows, and count as no running handler.
 * The windows must be in order by partition.
 */
export class JoinScheduler<Key, Value> extends WorkScheduler<HandledRecord<Key, Value>> {
  readonly #options: JoinSchedulerOptions;
  readonly #ends: EndQueries;
  readonly #joins = new Map<number, Join<Key, Value>>();
  readonly #changed: Join<Key, Value>[] = [];

  constructor(options: JoinSchedulerOptions) {
    super(options.concurrency);
    this.#options = options;
    this.#ends = new EndQueries(options);
  }

  /** Notes that a partition has got a batch, which may have no records. */
  onBatch({ topic, partition }: TopicPartition): void {
    const join = this.#joins.getOrInsertComputed(partition, () => this.#newJoin(partition));
    this.#inputOf(join, topic).addedTo ??= 0;
    this.#noteChange(join);
  }

  /** Forgets the works of a partition whose run has ended. */
  onRemoved({ topic, partition }: TopicPartition): void {
    const join = this.#joins.get(partition);
    if (join === undefined) return;
    join.merge.restart(this.#options.topics.indexOf(topic));
    this.#inputOf(join, topic).addedTo = undefined;
    this.#noteChange(join);
    if (join.inputs.every(({ addedTo }) => addedTo === undefined)) this.#joins.delete(partition);
  }

  /** Takes a new work for its merge, or queues a retry. A follower waits for its turn. */
  override offer(work: RecordWork<Key, Value> | undefined): void {
    const join = work && this.#joinOf(work);
    if (work === undefined || join === undefined) return;
    if (join.turn.state === "ready" && join.turn.item === work) return super.offer(work);
    const { topics, timeMsOf } = this.#options;
    const { offset, item } = work;
    const input = this.#inputOf(join, item.record.topic);
    if (offset < (input.addedTo ?? 0)) return;
    input.addedTo = offset + 1;
    const timeMs = timeMsOf(item.record);
    join.merge.add(topics.indexOf(input.topic), { item: work, offset, timeMs });
    this.#noteChange(join);
  }

  override next(): RecordWork<Key, Value> | undefined {
    for (let join; (join = this.#changed.pop()) !== undefined;) this.#decide(join);
    return super.next();
  }

  override finish(work: RecordWork<Key, Value>): void {
    const join = present(this.#joinOf(work), "the join of a work that counts");
    join.merge.finish();
    this.#noteChange(join);
    super.finish(work);
  }

  /**
   * Logs a long wait, and lets all joins decide again, because an input without records arrives
   * without a batch. To be called every second.
   */
  watch(): void {
    const { cluster, table, topics } = this.#options;
    const waiting = new Map<string, string>();
    for (const join of this.#joins.values()) {
      const isHeld = !join.hasMoved && !join.inputs.every((each) => table.isPausedByUser(each));
      const awaited = isHeld ? awaitedBy(join) : undefined;
      // One line for each topic is enough when a broker with many partitions is down.
      if (awaited !== undefined) waiting.getOrInsert(awaited.topic, this.#waitText(awaited));
      join.hasMoved = false;
      this.#noteChange(join);
    }
    for (const topic of topics) {
      const text = waiting.get(topic);
      const cause = `join of ${topics.join(", ")} for ${topic}`;
      if (text === undefined) cluster.waits.end(cause);
      else cluster.waits.note(cause, text);
    }
  }

  #decide(join: Join<Key, Value>): void {
    join.isChanged = false;
    const turn = join.merge.next(this.#options.cluster.time.nowMs());
    if (turn.state === "busy") return;
    join.turn = turn;
    if (turn.state === "ready") {
      join.hasMoved = true;
      super.offer(turn.item);
    } else if (turn.state === "unconfirmed") {
      for (const index of turn.inputs) this.#askForEnd(join, index);
    }
  }

  #askForEnd(join: Join<Key, Value>, index: number): void {
    const input = present(join.inputs[index], "an input of the join");
    if (input.isAsking) return;
    input.isAsking = true;
    const begin = (): ((end: number | undefined) => void) => {
      const confirm = join.merge.beginQuery(index);
      return (end) => {
        input.isAsking = false;
        if (end !== undefined) confirm(end);
        this.#noteChange(join);
      };
    };
    this.#ends.add({ topic: input.topic, partition: input.partition, begin });
  }

  #waitText(input: JoinInput): string {
    const until = this.#options.table.isPausedByUser(input) ? "is resumed" : "can be read";
    return `a join holds its other topics back until ${partitionName(input)} ${until}`;
  }

  #noteChange(join: Join<Key, Value>): void {
    if (!join.isChanged) this.#changed.push(join);
    join.isChanged = true;
  }

  /** Undefined for the work of a partition's earlier run. */
  #joinOf({ item: { partitionRun } }: RecordWork<Key, Value>): Join<Key, Value> | undefined {
    return partitionRun.isDiscarded ? undefined : this.#joins.get(partitionRun.position.partition);
  }

  #inputOf(join: Join<Key, Value>, topic: string): JoinInput {
    return present(join.inputs[this.#options.topics.indexOf(topic)], "a topic of the join");
  }

  #newJoin(partition: number): Join<Key, Value> {
    const { topics, table } = this.#options;
    const inputs = topics.map((topic) => new JoinInput(table, { topic, partition }));
    const merge = new JoinMerge<RecordWork<Key, Value>>(inputs);
    return { inputs, merge, turn: { state: "empty" }, hasMoved: false, isChanged: false };
  }
}

/** The input that keeps a join from going on, unless that is only a matter of its handlers. */
function awaitedBy<Key, Value>({ turn, inputs }: Join<Key, Value>): JoinInput | undefined {
  if (turn.state === "lagging") return inputs[turn.input];
  if (turn.state === "unconfirmed") return inputs[turn.inputs[0]];
  if (turn.state !== "ready" || !turn.item.window.isPaused) return undefined;
  return inputs.find(({ topic }) => topic === turn.item.item.record.topic);
}
