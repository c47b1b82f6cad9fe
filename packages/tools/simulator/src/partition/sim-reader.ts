import { CodedError, type Random } from "@stratalog/base";
import type { FetchResult } from "@stratalog/partition";
import { baseOffsetOf, endOffsetOf, splitBatches } from "@stratalog/record-batch";
import { baseTimestampOf } from "@stratalog/record-batch/testing";
import { sparsePauseMs } from "../members/sparse-load.ts";
import { must, Violation } from "../raft/violation.ts";
import type { PartitionCluster } from "./partition-cluster.ts";
import type { PartitionMember, PartitionProcess } from "./partition-process.ts";

const PAUSE_MS = 20;
/** More reads would queue at a slow disk, in front of the replica's own reads. */
const UNDER_WAY_MAX = 4;
const READ_BYTES_MIN = 100;
const READ_BYTES_MAX = 4000;
/** Error codes that a reader may get instead of records. */
const EXPECTED_CODES: ReadonlySet<string> = new Set(["NOT_LEADER", "OFFSET_OUT_OF_RANGE"]);

/** Reads at random offsets from the leader, and compares the records with the committed ones. */
export class SimReader {
  readonly #cluster: PartitionCluster;
  readonly #random: Random;
  /** Reads in bursts with idle times between them, instead of steadily. */
  readonly #isSparse: boolean;
  /** Reads under way, counted per process because those of an ended process never return. */
  readonly #underWayCounts = new WeakMap<PartitionProcess, number>();
  /** Batches that were read. */
  batchCount = 0;

  constructor(cluster: PartitionCluster, isSparse: boolean) {
    this.#isSparse = isSparse;
    this.#cluster = cluster;
    this.#random = cluster.kernel.random.fork("reader");
  }

  start(): void {
    const { kernel, members } = this.#cluster;
    const random = this.#random;
    kernel.schedule(this.#isSparse ? sparsePauseMs(random) : random.fraction() * PAUSE_MS, () => {
      for (const member of members) if (member.node.state === "running") this.#read(member);
      this.start();
    });
  }

  #read({ node, id, process, isStopping }: PartitionMember): void {
    if (isStopping || process?.replica?.isLeader !== true) return;
    const { replica } = process;
    const { logStartOffset, highWatermark } = replica;
    const underWayCount = this.#underWayCounts.get(process) ?? 0;
    if (logStartOffset === highWatermark || underWayCount >= UNDER_WAY_MAX) return;
    const offset = logStartOffset + this.#random.below(highWatermark - logStartOffset);
    const maxBytes = READ_BYTES_MIN + this.#random.below(READ_BYTES_MAX);
    const { runNumber } = node;
    const read = async (): Promise<void> => {
      this.#underWayCounts.set(process, underWayCount + 1);
      try {
        const result = await replica.read({ offset, maxBytes, mayJoin: maxBytes % 2 === 0 });
        if (node.runNumber !== runNumber) return;
        this.#check(result, offset);
        result.release?.();
      } finally {
        this.#underWayCounts.set(process, (this.#underWayCounts.get(process) ?? 1) - 1);
      }
    };
    read().catch((error: unknown) => {
      if (node.runNumber !== runNumber || node.state === "down") return;
      const isExpected = CodedError.is(error) && EXPECTED_CODES.has(error.code);
      if (isExpected) return;
      const reason = `a read of offset ${offset} at ${id}: ${String(error)}`;
      this.#cluster.kernel.fail(error instanceof Violation ? error : new Violation(reason));
    });
  }

  #check({ batches, nextOffset }: FetchResult, offset: number): void {
    must(batches.length > 0, `what is committed can be read: offset ${offset}`);
    let at = this.#cluster.records.at(offset)?.baseOffset;
    for (const batch of splitBatches(batches)) {
      const baseOffset = baseOffsetOf(batch, 0);
      const timestampMs = baseTimestampOf(batch, 0);
      const expected = this.#cluster.records.at(baseOffset)?.timestampMs;
      must(baseOffset === at, `reads leave no gap: ${baseOffset} where ${at} is next`);
      must(timestampMs === expected, `reads give what is committed: offset ${baseOffset}`);
      at = endOffsetOf(batch, 0);
      this.batchCount++;
    }
    must(at === nextOffset, `a read says where the next begins: ${nextOffset}, not ${at}`);
  }
}
