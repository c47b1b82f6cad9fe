import { brokerId } from "@stratalog/base";
import type { GroupLog } from "@stratalog/log-store/testing";
import type { Services } from "@stratalog/services";
import { CALL } from "../changing-cluster.ts";
import type { OpenReplica } from "../inspected-cluster.ts";
import { leftovers } from "../leftovers.ts";
import { nameOf, type Place, type World } from "../runner/world.ts";
import type { SimulatedMachine } from "../simulated-machine.ts";
import { DiskRot, ROT_KINDS, type RotKind } from "./disk-rot.ts";
import { operate, startScrub } from "./operator.ts";

const CHECK_MS = 100;
/** Time after which a broker starts with its empty disk although it is not replaced yet. */
const EMPTY_START_MS = 10_000;
/** Brokers make a checkpoint within this time, if they have `AGING_LIMITS`. */
const CHECKPOINT_MS = 1_200;

/** The faults that destroy copies of records. They never touch the last intact one. */
export class DataLoss {
  readonly #world: World;
  readonly #kinds: readonly RotKind[];
  /** The last entry of each replica that is old enough to go bad. */
  readonly #oldIndexes = new Map<string, number>();
  readonly #damaged = new Set<string>();
  readonly #damagedFiles = new Set<string>();
  readonly #scrubbed = new WeakSet<GroupLog>();

  constructor(world: World, kinds: readonly RotKind[] = ROT_KINDS) {
    this.#world = world;
    this.#kinds = kinds;
  }

  /**
   * Makes the present records old. Disks go bad over weeks, and each week has a scrub. A broker
   * that restarts before the next checkpoint is left out, and so its partitions are not damaged.
   */
  async age(): Promise<void> {
    const world = this.#world;
    const { cluster } = world;
    const replicas = world
      .places()
      .flatMap((place) => [...cluster.replicasOf(nameOf(place)).values()]);
    const ageBroker = async ({ id, node, services }: SimulatedMachine): Promise<void> => {
      const { runNumber } = node;
      const isSameRun = (): boolean => node.runNumber === runNumber && node.state !== "down";
      const isScrubbing = (): boolean => services?.scrub.describe(CALL).runningPass !== undefined;
      if (isScrubbing()) return;
      const own = replicas.filter((replica) => replica.id === id);
      const applied = own.map((replica) => [keyOf(replica), replica.log.appliedIndex] as const);
      startScrub(world, id);
      while (isSameRun() && isScrubbing()) await world.sleep(CHECK_MS);
      await new Promise<void>((resolve) => node.schedule(CHECKPOINT_MS, resolve));
      if (isSameRun()) for (const [key, index] of applied) this.#oldIndexes.set(key, index);
    };
    await Promise.all(cluster.serving.map(ageBroker));
  }

  /** Damages old frames of each replica of a partition. */
  damage(place: Place): void {
    const { cluster, coverage, dice } = this.#world;
    const name = nameOf(place);
    const replicas = [...cluster.replicasOf(name).values()];
    const lastOldIndex = Math.min(
      ...replicas.map((each) => this.#oldIndexes.get(keyOf(each)) ?? 0),
    );
    if (lastOldIndex === 0 || !this.#isWhole() || this.#troubles(name).length > 0) return;
    this.#damaged.add(name);
    const rot = new DiskRot(cluster, name, dice, lastOldIndex);
    // Damage around one entry makes the replicas' damaged ranges overlap.
    const center = 1 + dice.below(lastOldIndex);
    for (const { id } of replicas) {
      for (let [left, tries] = [1 + dice.below(3), 0]; left > 0 && tries < 30; tries++) {
        const index = dice.oneIn(2) ? center - 2 + dice.below(5) : 1 + dice.below(lastOldIndex);
        const kind = dice.pick(this.#kinds);
        const frameCount = rot.strike(id, index, kind);
        if (frameCount === 0) continue;
        coverage.add(kind);
        coverage.add("damaged frame", frameCount);
        left--;
      }
    }
    coverage.add("entry with one good copy", rot.lastCopyCount);
    for (const [id, path] of rot.struck) this.#damagedFiles.add(`${id}${path}`);
  }

  hasDamaged(id: number, path: string): boolean {
    return this.#damagedFiles.has(`${id}${path}`);
  }

  /** Gives a broker an empty disk as the manual says, unless an earlier loss is unrepaired. */
  replaceDisk(broker: number): boolean {
    if (!this.mayLoseDisk()) return false;
    this.loseDisk(broker, { isStartedByCaller: false });
    return true;
  }

  /** Whether all earlier losses are repaired. */
  mayLoseDisk(): boolean {
    return this.#isWhole() && [...this.#damaged].every((name) => this.#troubles(name).length === 0);
  }

  /** Empties a broker's disk, and repeats `strata cluster replace` until it passes. */
  loseDisk(broker: number, options: { readonly isStartedByCaller: boolean }): void {
    const world = this.#world;
    const { cluster } = world;
    world.coverage.add("replaced disk");
    cluster.wipe(broker);
    let [isReplaced, isStarted] = [false, options.isStartedByCaller];
    const startByMs = world.nowMs + EMPTY_START_MS;
    const replace = async ({ metadata, repairs }: Services): Promise<void> => {
      if (metadata.image.brokers.get(brokerId(broker))?.isFenced === false) return;
      await repairs.replace({ broker, acceptsLoss: false, isDryRun: false }, CALL);
      isReplaced = true;
    };
    const repeat = (): void => {
      // A restarted broker may wait for this one, and the command then finds no controller.
      if (!isStarted && (isReplaced || world.nowMs > startByMs)) {
        isStarted = true;
        cluster.launch(broker);
      }
      if (isReplaced) return;
      operate(world, replace);
      world.kernel.schedule(5 * CHECK_MS, repeat);
    };
    repeat();
  }

  /** Starts one scrub for each damaged replica, and says what is not repaired yet. */
  heal(): readonly string[] {
    const { cluster } = this.#world;
    for (const name of this.#damaged) {
      for (const { id, log } of cluster.replicasOf(name).values()) {
        const isScrubbing = cluster.machine(id).services?.scrub.describe(CALL).runningPass;
        if (isScrubbing || this.#scrubbed.has(log) || cluster.isIntact(id, name)) continue;
        this.#scrubbed.add(log);
        startScrub(this.#world, id);
      }
    }
    const troubles = [...this.#damaged].flatMap((name) =>
      this.#troubles(name, (replica) => this.#isHarmless(replica, name)),
    );
    return troubles.length > 0 ? troubles : leftovers(cluster);
  }

  #isWhole(): boolean {
    const { cluster } = this.#world;
    return cluster.serving.length === cluster.machines.length && leftovers(cluster).length === 0;
  }

  /** Damage may stay in the segment in which a log begins, if a scrub has nothing to report of it. */
  #isHarmless({ id, log }: OpenReplica, name: string): boolean {
    const { cluster } = this.#world;
    const scrub = cluster.machine(id).services?.scrub.describe(CALL);
    const isClean = this.#scrubbed.has(log) && !scrub?.runningPass && scrub?.damaged.length === 0;
    return isClean && cluster.isIntact(id, name, log.logStartOffset);
  }

  #troubles(
    name: string,
    isExcused = (_replica: OpenReplica): boolean => false,
  ): readonly string[] {
    const { cluster } = this.#world;
    return cluster.brokersOf(name).flatMap((id) => {
      if (!cluster.replicasOf(name).has(id)) return `${name} is not open on broker ${id}`;
      const isFine = cluster.isIntact(id, name) || isExcused(cluster.replica(id, name));
      return isFine ? [] : `${name} is damaged on broker ${id}`;
    });
  }
}

/** Names a replica across restarts. */
function keyOf({ id, log }: OpenReplica): string {
  return `${id} ${log.descriptor.group}-${log.descriptor.replicaEpoch}`;
}
