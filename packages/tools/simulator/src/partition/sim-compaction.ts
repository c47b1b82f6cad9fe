import {
  CodedError,
  encodeUtf8,
  present,
  type Random,
  silentLogger,
  Semaphore,
} from "@stratalog/base";
import {
  type CompactionPolicy,
  FileSystemError,
  type LogStore,
  compactionFilterOn,
} from "@stratalog/log-store";
import { readKeyed } from "@stratalog/log-store/testing";
import { Cleaner } from "@stratalog/partition";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import type { CommitLedger } from "../raft/commit-ledger.ts";
import { must } from "../raft/violation.ts";
import { PARTITION_GROUP } from "./partition-names.ts";
import { simCall } from "./sim-call.ts";
import type { SimMachine } from "./sim-machine.ts";
import { ViewLedger } from "./view-ledger.ts";

const SIZES = { blockBytes: 900, stepBytes: 1_500, syncBytes: 1_500 };
/** Updates go to a window of keys that moves on, so that the last word on a key stays the last. */
const KEY_WINDOW = 8;
const RECORDS_PER_KEY = 6;
const END_MS = 120_000;

/** A machine whose process compacts its log. */
type CleaningMachine = SimMachine<{
  readonly store: LogStore;
  readonly cleaner: Cleaner | undefined;
}>;

/** The cluster whose partition is compacted. */
interface CompactedCluster {
  readonly kernel: SimKernel;
  readonly members: readonly CleaningMachine[];
  ledger(): CommitLedger;
}

/** The keys, the cleaners and the last checks of a run with compaction. */
export class SimCompaction {
  readonly ledger = new ViewLedger();
  readonly policy: CompactionPolicy;
  readonly #cluster: CompactedCluster;
  readonly #random: Random;
  readonly #cleaners: Cleaner[] = [];
  #recordCount = 0;

  constructor(cluster: CompactedCluster) {
    this.#cluster = cluster;
    this.#random = cluster.kernel.random.fork("compaction");
    this.policy = {
      minLagMs: 0,
      maxLagMs: this.#pick([100, 1_500]),
      deleteRetentionMs: this.#pick([0, 0, 300, 1_500]),
      minDirtyRatio: this.#pick([0, 0.5]),
      mergeSpanMs: this.#pick([2_000, Infinity]),
    };
  }

  get roundCount(): number {
    return this.#cleaners.reduce((sum, { counts }) => sum + counts.rounds, 0);
  }

  /** The next record of a producer. */
  nextUpdate(): { readonly key: Uint8Array; readonly value: Uint8Array | null } {
    const random = this.#random;
    const key = Math.floor(this.#recordCount++ / RECORDS_PER_KEY) + random.below(KEY_WINDOW);
    const value = `${this.#recordCount}`.padEnd(random.below(150));
    return { key: encodeUtf8(`k${key}`), value: random.below(2) === 0 ? null : encodeUtf8(value) };
  }

  /** The cleaner of a process. Some are slow or short of memory, so replicas differ. */
  openCleaner(member: CleaningMachine): Cleaner {
    const { kernel, members } = this.#cluster;
    const warn = ({ error }: { readonly error?: unknown }): void => {
      const isOfDisk =
        (error instanceof FileSystemError && error.code !== "ENOENT") ||
        (CodedError.is(error) && error.code === "STORAGE_FULL");
      if (!isOfDisk) kernel.fail(error);
    };
    const cleaner = new Cleaner({
      semaphore: new Semaphore(1),
      filter: compactionFilterOn(member.disk.fileSystem, {
        keyBytes: this.#pick([400, 8_192, 8_192]),
        seed: member.id,
      }),
      pace: { sizes: () => SIZES, admit: () => Promise.resolve() },
      time: member.node,
      logger: { ...silentLogger, warn },
      backoffMs: this.#pick([100, 200, 1_000]),
      hasCurrentPolicies: () => true,
      ask: (broker, groups) =>
        simCall(member, present(members[broker - 1], "member"), (process) =>
          present(process.cleaner, "cleaner").reports(groups),
        ),
    });
    this.#cleaners.push(cleaner);
    return cleaner;
  }

  /**
   * Without faults and producers, all replicas must come to hold the same records: the live ones,
   * and the last of the log.
   */
  async checkEnd(): Promise<void> {
    const { kernel, members } = this.#cluster;
    const placed = members.filter(
      ({ id }) => this.#cluster.ledger().placements.replicaAt(id) !== undefined,
    );
    const end = { problem: "a log cannot be read", isReached: false };
    const compare = async (): Promise<void> => {
      const problems = await Promise.all(placed.map((member) => this.#difference(member)));
      end.problem = problems.join("");
      end.isReached ||= end.problem === "";
    };
    for (let waitedMs = 0; waitedMs < END_MS && !end.isReached; waitedMs += 2_000) {
      // A disk call that was set to fail may still end a process during its read.
      compare().catch((error: unknown) => (end.problem = String(error)));
      await kernel.run(2_000, () => end.isReached);
    }
    must(end.isReached, `replicas end with the live records: ${end.problem}`);
  }

  async #difference({ id, process }: CleaningMachine): Promise<string> {
    const log = process?.store.group(PARTITION_GROUP);
    if (log === undefined) return `${id} is down; `;
    const expected = [...this.ledger.last.values()]
      .filter(({ offset, value }) => value !== null || offset === log.nextOffset - 1)
      .map(({ offset }) => offset)
      .filter((offset) => offset >= log.logStartOffset)
      .toSorted((a, b) => a - b)
      .join();
    const found = (await readKeyed(log)).map(({ offset }) => offset).join();
    return found === expected ? "" : `${id} has ${found}, not ${expected}; `;
  }

  #pick(choices: readonly number[]): number {
    return present(choices[this.#random.below(choices.length)], "choice");
  }
}
