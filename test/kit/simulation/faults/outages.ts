import { must } from "@stratalog/simulator";
import type { ClientNetwork } from "../runner/client-network.ts";
import { RESERVE_BYTES, type World } from "../runner/world.ts";

export const OUTAGE_MS_MAX = 1_500;

/** The failures of machines and networks that last a while. With `Infinity` one lasts until `end`. */
export class Outages {
  readonly #world: World;
  readonly #network: ClientNetwork;
  readonly #cures = new Set<() => void>();
  /** Brokers whose disk has been full, which may end their process. */
  readonly #filled = new Set<number>();

  constructor(world: World, network: ClientNetwork) {
    this.#world = world;
    this.#network = network;
  }

  /** Calls `end` after a random time, or earlier if the returned function is called. */
  last(end: () => void, outageMsMax = OUTAGE_MS_MAX): () => void {
    const cure = (): void => {
      if (this.#cures.delete(cure)) end();
    };
    this.#cures.add(cure);
    const { kernel, dice } = this.#world;
    if (outageMsMax !== Infinity) kernel.schedule(dice.below(outageMsMax), cure);
    return cure;
  }

  end(): void {
    for (const cure of this.#cures) cure();
    this.checkBrokers();
  }

  /** Only a full disk may end a broker, which is then started again. */
  checkBrokers(): void {
    for (const machine of this.#world.cluster.machines) {
      const { id, failure } = machine;
      if (failure === undefined) continue;
      const isFull = this.#filled.has(id) && /ENOSPC|space|full|disk\.reserve\.bytes/.test(failure);
      must(isFull, `broker ${id} ended: ${failure}`);
      machine.failure = undefined;
      this.#stop(id);
      this.#world.cluster.launch(id);
    }
  }

  /** Cuts the power of a broker, which starts again later. False if it is down already. */
  crash(id: number, outageMsMax?: number): boolean {
    return this.takeDown(id, outageMsMax ?? OUTAGE_MS_MAX) !== undefined;
  }

  /** Like `crash`, but returns a function that starts the broker again. */
  takeDown(id: number, outageMsMax = Infinity): (() => void) | undefined {
    if (this.#world.cluster.machine(id).node.state === "down") return undefined;
    this.#stop(id);
    return this.last(() => this.#world.cluster.launch(id), outageMsMax);
  }

  /** After a kill, the next process sees changes that a later power cut can still undo. */
  kill(id: number): void {
    const unsynced = this.#world.cluster.copyDisk(id);
    if (this.crash(id)) this.#world.cluster.putDisk(id, unsynced);
  }

  pause(id: number, outageMsMax?: number): void {
    const { node } = this.#world.cluster.machine(id);
    node.pause();
    this.last(() => node.resume(), outageMsMax);
  }

  /** Cuts the links between a broker and some others. Its clients still reach it. */
  cut(id: number, others: readonly number[], outageMsMax?: number): () => void {
    const { network } = this.#world.cluster;
    for (const other of others) {
      network.cut(id, other);
      network.cut(other, id);
    }
    return this.last(() => network.heal(), outageMsMax);
  }

  others(id: number): readonly number[] {
    return this.#world.cluster.machines.map((machine) => machine.id).filter((one) => one !== id);
  }

  fill(id: number): void {
    const { cluster, dice } = this.#world;
    const { fileSystem } = cluster.diskOf(id);
    this.#filled.add(id);
    const leftBytes = fileSystem.usedBytes() + dice.below(RESERVE_BYTES);
    fileSystem.capacityBytes = Math.min(leftBytes, cluster.diskBytes);
    this.last(() => (fileSystem.capacityBytes = cluster.diskBytes));
  }

  /** One broker is a minority of every Raft group, however large the cluster is. */
  loseOneBroker(): void {
    const { cluster, coverage, dice } = this.#world;
    const { id } = dice.pick(cluster.machines);
    const how = dice.pick(["down", "cut off", "cut off", "frozen"]);
    cluster.note(`broker ${id} stays ${how}`);
    coverage.add(`a broker stays ${how}`);
    if (how === "down") this.crash(id, Infinity);
    else if (how === "frozen") this.pause(id, Infinity);
    else this.cut(id, this.others(id), Infinity);
  }

  #stop(id: number): void {
    this.#world.cluster.crash(id);
    this.#network.loseBroker(id);
  }
}
