import {
  type BrokerId,
  type GroupNumber,
  groupNumber,
  type ReplicaEpoch,
  replicaNumber,
  shape,
} from "@stratalog/base";
import {
  erasureMsOf,
  type PartitionImage,
  placedReplicas,
  storedTopics,
} from "@stratalog/metadata";
import type { ErasedReplica, Eraser } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { LocalBroker } from "../local-broker.ts";
import { ArchiveErasureCheck, type ErasedArchives } from "./archive-erasure-check.ts";
import { askAllBrokers } from "./ask-all-brokers.ts";
import {
  type ErasureReport,
  erasureReportShape,
  type ErasureWait,
  erasureWaits,
} from "./erasure-waits.ts";
import type { ResultEraser } from "./result-eraser.ts";

const ASK_TIMEOUT_MS = 5_000;

/** Asks a broker what it may still have of a partition. */
const REPORT = declareCall({
  method: "erasure.report",
  callers: "members",
  request: jsonBody(
    shape.object({ group: shape.converted(shape.integer(0), groupNumber, "a group") }),
  ),
  answer: jsonBody(erasureReportShape),
});

/** The partitions of all topics with erasure. */
export function erasingPartitions({ view }: LocalBroker): readonly PartitionImage[] {
  return storedTopics(view.image).flatMap(({ config, partitions }) =>
    erasureMsOf(config) === undefined ? [] : partitions,
  );
}

/** Finds out whether a disk or the archive still has records that an erasure mark removes. */
export class ErasureCheck {
  readonly #local: LocalBroker;
  readonly #eraser: Eraser;
  readonly #archive: ArchiveErasureCheck;
  readonly #results: ResultEraser;

  constructor(
    local: LocalBroker,
    eraser: Eraser,
    results: ResultEraser,
    archives: () => ErasedArchives,
  ) {
    this.#results = results;
    this.#local = local;
    this.#eraser = eraser;
    this.#archive = new ArchiveErasureCheck(local, archives);
    REPORT.serve(local.calls, ({ group }) => this.#report(group));
  }

  /** What the mark at an offset waits for; nothing once its records and their jobs' results are gone. */
  async waitsFor(group: GroupNumber, offset: number): Promise<readonly ErasureWait[]> {
    const ofRecords = await this.#waitsOfMark(group, offset);
    if (ofRecords.length > 0) return ofRecords;
    return await this.#results.waitsFor({ group, offset }, (...mark) => this.#waitsOfMark(...mark));
  }

  /**
   * Brokers answer at different moments, between which a copy or a repair may carry records from
   * one that has not answered yet to one that has. After a clean round no replica has any to give,
   * so a second round finds all that were under way. The archive comes last, because the
   * replicas are what it is written from.
   */
  async #waitsOfMark(group: GroupNumber, offset: number): Promise<readonly ErasureWait[]> {
    const askAll = () => askAllBrokers(this.#local, (broker) => this.#ask(broker, group));
    const first = erasureWaits(offset, await askAll());
    const second = first.length > 0 ? first : erasureWaits(offset, await askAll());
    return second.length > 0 ? second : await this.#archive.waitsFor(group, offset);
  }

  async #ask(broker: BrokerId, group: GroupNumber): Promise<ErasureReport | string> {
    const { calls, isUp } = this.#local;
    if (broker === this.#local.brokerId) return await this.#report(group);
    if (!isUp(broker)) return "it is down";
    return await REPORT.ask(calls, broker, { group }, { timeoutMs: ASK_TIMEOUT_MS });
  }

  async #report(group: GroupNumber): Promise<ErasureReport> {
    const { logs, view } = this.#local;
    const erased = this.#eraser.replicas.get(group);
    const descriptor = erased && logs.group(group)?.descriptor;
    const paths = await logs.leftovers.pathsOf(group, descriptor);
    const partition = erasingPartitions(this.#local).find((each) => each.group === group);
    const isSame = this.#eraser.replicas.get(group)?.log === erased?.log;
    if (!isSame) throw new Error("its replica has just changed");
    const running = erased && descriptor && this.#describe(erased, descriptor.replicaEpoch);
    return {
      brokers: [...view.image.brokers.keys()],
      placed: partition === undefined ? [] : placedReplicas(partition).map(replicaNumber),
      running: running === undefined ? [] : [running],
      paths,
      // The pass of a running replica purges the write-ahead log itself.
      isInWal: running === undefined && logs.leftovers.mayBeInWal(group),
    };
  }

  #describe(erased: ErasedReplica, epoch: number): ErasureReport["running"][number] {
    const { erasedOffset, isDamaged } = erased.log;
    // The cast is safe: the descriptor was made from the replica's identity.
    const identity = { brokerId: this.#local.brokerId, replicaEpoch: epoch as ReplicaEpoch };
    return {
      replica: replicaNumber(identity),
      erasedOffset,
      isDamaged,
      state: this.#stateOf(erased),
    };
  }

  /** Completes the words "the replica on broker 1". */
  #stateOf(erased: ErasedReplica): string {
    const pending = this.#eraser.pendingOf(erased);
    if (pending === undefined) return "has not begun to erase yet";
    if (pending.obstacle !== undefined) return `cannot erase yet: ${pending.obstacle}`;
    const leftMs = erased.withinMs / 2 - pending.ageMs;
    if (leftMs <= 0) return "is erasing";
    const startMs = this.#local.steadyTime.clock.wallMs() + leftMs;
    return `begins to erase at ${new Date(startMs).toISOString()}`;
  }
}
