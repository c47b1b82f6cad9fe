import type { Disk } from "../changing-cluster.ts";
import { nameOf, type World } from "../runner/world.ts";
import type { DataLoss } from "./data-loss.ts";
import type { Outages } from "./outages.ts";

const CHECK_MS = 100;
/** Time in which a cut connection is given up. */
const SILENT_MS = 3_000;
/** Time in which brokers store how far a peer has come. */
const MARK_STORED_MS = 1_300;
/** Time in which brokers store that a peer has left. */
const ABSENCE_STORED_MS = 2_300;
/** A cluster that does not heal, or gets no records, within this time is left alone. */
const PATIENCE_MS = 6_000;
const KEEPERS_AWAY_MS_MAX = 2_000;

/** When the disk is copied, in relation to the absence of a minority. */
const MOMENTS = [
  "before others leave",
  "while others are away",
  "while its broker is down",
] as const;
export const ROLLBACKS_COVERED = MOMENTS.map((moment) => `disk copied ${moment}`);

/**
 * Copies a broker's disk, lets a minority miss records, and rolls the disk back while all other
 * brokers with those records are away. Other faults pause from the copy to the rollback, because
 * the manual lists a copy from the moment of a failure as undetected.
 */
export class RolledBackDisk {
  readonly #world: World;
  readonly #outages: Outages;
  readonly #loss: DataLoss;
  #state: "unused" | "preparing" | "rolled back" | "over" = "unused";

  constructor(world: World, outages: Outages, loss: DataLoss) {
    this.#world = world;
    this.#outages = outages;
    this.#loss = loss;
  }

  get isPreparing(): boolean {
    return this.#state === "preparing";
  }

  get isUnderWay(): boolean {
    return this.isPreparing || this.#state === "rolled back";
  }

  /** Acts once in a run, because it takes many seconds. */
  async strike(victim: number): Promise<void> {
    if (this.#state !== "unused") return;
    const [world, outages] = [this.#world, this.#outages];
    const { cluster, dice } = world;
    this.#state = "preparing";
    outages.end();
    const keepers = [...outages.others(victim)];
    const away = Array.from({ length: Math.floor(cluster.founderCount / 2) }, () =>
      keepers.splice(dice.below(keepers.length), 1),
    ).flat();
    const isWhole = await this.#reach(() => this.#loss.mayLoseDisk());
    const copy = isWhole ? await this.#copyAndWrite(victim, away) : undefined;
    if (copy === undefined) {
      this.#state = "over";
      return outages.end();
    }
    const startVictim = outages.takeDown(victim);
    const newest = cluster.diskOf(victim);
    cluster.note(`the disk of broker ${victim} is rolled back`);
    world.coverage.add("rolled-back disk");
    cluster.putDisk(victim, copy);
    const areKeepersCut = dice.oneIn(3);
    startVictim?.();
    outages.end();
    const returns = keepers.map((id) =>
      areKeepersCut ? outages.cut(id, outages.others(id), Infinity) : outages.takeDown(id),
    );
    this.#state = "rolled back";
    await world.sleep(dice.below(KEEPERS_AWAY_MS_MAX) + (dice.oneIn(4) ? 0 : 1_000));
    for (const bringBack of returns) bringBack?.();
    this.#state = "over";
    await this.#mend(victim, newest);
  }

  /** Resolves with the copy once records are newer than it, or with nothing if none are written. */
  async #copyAndWrite(victim: number, away: readonly number[]): Promise<Disk | undefined> {
    const [world, outages] = [this.#world, this.#outages];
    const { cluster, dice } = world;
    const moment = dice.pick(MOMENTS);
    const isCut = moment !== "while its broker is down" && dice.oneIn(3);
    const leave = (): void => {
      for (const id of away) {
        if (isCut) outages.cut(id, outages.others(id), Infinity);
        else outages.takeDown(id);
      }
    };
    const start = moment === "while its broker is down" ? outages.takeDown(victim) : undefined;
    if (moment === "while others are away") leave();
    if (moment !== "before others leave")
      await world.sleep(ABSENCE_STORED_MS + (isCut ? SILENT_MS : 0));
    await world.sleep(dice.below(500));
    cluster.note(`the disk of broker ${victim} is copied ${moment}`);
    const copy = cluster.copyDisk(victim);
    if (start !== undefined) {
      leave();
      start();
      if (!(await this.#reach(() => cluster.machine(victim).isReady))) return undefined;
    }
    const entryCount = this.#entryCount(victim);
    if (!(await this.#reach(() => this.#entryCount(victim) > entryCount))) return undefined;
    await world.sleep(MARK_STORED_MS);
    if (moment === "before others leave") {
      leave();
      await world.sleep(dice.below(1_500));
    }
    world.coverage.add(`disk copied ${moment}`);
    return copy;
  }

  /** Does what the manual says: starts the broker with its newest disk, or else replaces the disk. */
  async #mend(victim: number, newest: Disk | undefined): Promise<void> {
    const world = this.#world;
    const { cluster, dice } = world;
    const machine = cluster.machine(victim);
    const isRefused = async (): Promise<boolean> =>
      (await machine.readiness()).includes(`of broker ${victim} is an older copy`) &&
      machine.node.state === "running";
    // A copy that is accepted stays in use, and the rules of the run find what it has lost.
    while (!(await isRefused())) {
      if (machine.isReady) return;
      await world.sleep(CHECK_MS);
    }
    const start = this.#outages.takeDown(victim);
    const isPutBack = newest !== undefined && dice.oneIn(2);
    if (isPutBack) cluster.putDisk(victim, newest);
    else this.#loss.loseDisk(victim, { isStartedByCaller: true });
    start?.();
    if (isPutBack) await this.#mend(victim, undefined);
  }

  #entryCount(id: number): number {
    const { cluster } = this.#world;
    const logs = this.#world.places().map((place) => cluster.replicasOf(nameOf(place)).get(id));
    return logs.reduce((sum, replica) => sum + (replica?.log.lastIndex ?? 0), 0);
  }

  async #reach(condition: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; !condition(); waitedMs += CHECK_MS) {
      if (waitedMs >= PATIENCE_MS) return false;
      await this.#world.sleep(CHECK_MS);
    }
    return true;
  }
}
