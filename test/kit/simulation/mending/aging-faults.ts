import { CodedError } from "@stratalog/base";
import type { GroupLog } from "@stratalog/log-store/testing";
import { type Dice, must } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { leftovers } from "../leftovers.ts";
import type { AgingCluster } from "./aging-cluster.ts";
import { DiskRot, type ROT_KINDS } from "../faults/disk-rot.ts";

/** What the faults count, besides each kind of damage. */
export const AGING_FAULTS = [
  ...(["damaged frame", "entry with one good copy"] as const),
  ...(["crash", "crash during a repair", "isolated leader", "move"] as const),
] as const;

type RotKind = (typeof ROT_KINDS)[number];

interface FaultCounts {
  add(name: RotKind | (typeof AGING_FAULTS)[number], count?: number): void;
}

/** Long enough for each replica in turn to be repaired, compact, and supply the next. */
const HEALING_MS = 60_000;
const EVENTS_MAX = 150_000;
/** Only compaction, erasure and repairs write such files. */
export const REWRITTEN_FILE = /\d-\d+\.seg$/;

/** The faults of a cluster of three brokers and perhaps a spare one, and their end. */
export class AgingFaults {
  readonly #cluster: AgingCluster;
  readonly #dice: Dice;
  readonly #coverage: FaultCounts;
  readonly #hasSpare: boolean;
  readonly #down = new Set<number>();
  /** Failures of work that runs in the background. */
  readonly #failures: unknown[] = [];

  constructor(cluster: AgingCluster, dice: Dice, coverage: FaultCounts, hasSpare: boolean) {
    this.#cluster = cluster;
    this.#dice = dice;
    this.#coverage = coverage;
    this.#hasSpare = hasSpare;
  }

  /** Lets work run in the background. `watch` throws its failure. */
  spawn(work: Promise<void>): void {
    work.catch((error: unknown) => this.#failures.push(error));
  }

  /** Call it at every event. */
  watch(): void {
    must(this.#cluster.kernel.eventCount < EVENTS_MAX, "something spins");
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  isolateLeader(): void {
    const cluster = this.#cluster;
    const leader = cluster.leaderId(0);
    if (leader === undefined) return;
    cluster.note(`broker ${leader} is cut off`);
    for (const { id } of cluster.machines) if (id !== leader) cluster.network.cut(id, leader);
    cluster.kernel.schedule(this.#dice.pick([300, 2_500]), () => cluster.network.heal());
    this.#coverage.add("isolated leader");
  }

  /** Damages old frames of each replica, and leaves one good copy of each entry. */
  damage(lastOldIndex: number, kinds: readonly RotKind[]): void {
    const [cluster, coverage] = [this.#cluster, this.#coverage];
    const dice = this.#dice;
    const rot = new DiskRot(cluster, dice, lastOldIndex);
    // Damage around one entry makes the replicas' holes overlap.
    const center = 1 + dice.below(lastOldIndex);
    for (const id of cluster.replicas.keys()) {
      for (let [left, tries] = [1 + dice.below(3), 0]; left > 0 && tries < 30; tries++) {
        const index = dice.oneIn(2) ? center - 2 + dice.below(5) : 1 + dice.below(lastOldIndex);
        const kind = dice.pick(kinds);
        const frameCount = rot.strike(id, index, kind);
        if (frameCount === 0) continue;
        coverage.add(kind);
        coverage.add("damaged frame", frameCount);
        left--;
      }
    }
    coverage.add("entry with one good copy", rot.lastCopyCount);
  }

  /** Cuts the power of a broker, which soon starts again. False if it is down already. */
  crash(id: number, kind: "crash" | "crash during a repair"): boolean {
    const cluster = this.#cluster;
    if (this.#down.has(id)) return false;
    this.#down.add(id);
    cluster.crash(id);
    this.#coverage.add(kind);
    cluster.kernel.schedule(this.#dice.pick([10, 300, 2_000]), () => {
      this.#down.delete(id);
      cluster.launch(id);
    });
    return true;
  }

  /** Cuts the power at one of the file operations that follow the beginning of a rewrite. */
  crashInRepair(id: number): void {
    const { fileSystem } = this.#cluster.diskOf(id);
    let [left, hasBegun] = [1 + this.#dice.below(40), false];
    fileSystem.observer = ({ operation, path }) => {
      hasBegun ||= operation === "write" && REWRITTEN_FILE.test(path);
      if (hasBegun && --left === 0) this.crash(id, "crash during a repair");
      // The old file must not go too early, so the operation after its removal is a likely choice.
      const isRemoval = hasBegun && operation === "remove" && path.endsWith(".seg");
      if (isRemoval && left > 0) left = this.#dice.pick([1, 1, left]);
    };
    this.spawn(this.#cluster.scrub(id));
  }

  async move(): Promise<void> {
    const cluster = this.#cluster;
    const dice = this.#dice;
    const others = this.#hasSpare ? [1, 2, 3, 4] : [1, 2, 3];
    const brokers = [0, 1, 2].flatMap(() => others.splice(dice.below(others.length), 1));
    cluster.note(`the partition is moved to ${brokers.join()}`);
    const move = { topic: "orders", partition: 0, brokers, isDryRun: false };
    try {
      await cluster.services.repairs.move(move, CALL);
      this.#coverage.add("move");
    } catch (error) {
      if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
    }
  }

  /** Ends the faults, and scrubs until all replicas are intact. */
  async heal(): Promise<void> {
    const cluster = this.#cluster;
    for (const { id } of cluster.machines) cluster.diskOf(id).fileSystem.observer = undefined;
    const scrubbed = new Set<GroupLog>();
    const deadlineMs = cluster.kernel.monotonicMs() + HEALING_MS;
    const problemsNow = (): readonly string[] => {
      must(cluster.losses.length === 0, cluster.losses.join());
      if (cluster.serving.length < (this.#hasSpare ? 4 : 3)) return ["a broker is down"];
      const damaged = [...cluster.replicas.values()].filter(({ id }) => !cluster.isIntact(id));
      for (const { id, log } of damaged.filter((each) => !scrubbed.has(each.log))) {
        scrubbed.add(log);
        this.spawn(cluster.scrub(id));
      }
      const problems = damaged.map(({ id }) => `broker ${id} is damaged`);
      if (cluster.replicas.size !== 3) problems.push(`${cluster.replicas.size} replicas are open`);
      return problems.length > 0 ? problems : leftovers(cluster);
    };
    await cluster.reach(() => {
      const problems = problemsNow();
      must(problems.length === 0 || cluster.kernel.monotonicMs() < deadlineMs, problems.join("; "));
      return problems;
    });
  }
}
