import type { ClientNetwork } from "./client-network.ts";
import { ClientProcess } from "./client-process.ts";
import type { World } from "./world.ts";

const RESTART_MS = 50;

/** A client that is started again when its newest instance ends, as by a supervisor. */
export class ClientSlot {
  readonly name: string;
  /** Whether it is also restarted after the faults. */
  isLasting = false;
  readonly #world: World;
  readonly #network: ClientNetwork;
  readonly #program: (process: ClientProcess) => Promise<void>;
  readonly #running = new Set<ClientProcess>();
  #newest: ClientProcess | undefined;

  constructor(
    world: World,
    network: ClientNetwork,
    name: string,
    program: (process: ClientProcess) => Promise<void>,
  ) {
    this.name = name;
    this.#world = world;
    this.#network = network;
    this.#program = program;
  }

  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  /** Starts an instance, beside those that run. */
  start(): void {
    const process = new ClientProcess(this.#world, this.#network, this.name);
    this.#newest = process;
    this.#running.add(process);
    this.#world.spawn(this.#program(process).then(() => this.#end(process)));
  }

  kill(): void {
    if (this.#newest !== undefined) this.#end(this.#newest);
  }

  pause(durationMs: number): void {
    const node = this.#newest?.node;
    node?.pause();
    this.#world.kernel.schedule(durationMs, () => node?.resume());
  }

  #end(process: ClientProcess): void {
    if (!this.#running.delete(process)) return;
    process.kill();
    if (!this.isLasting && !this.#world.isStormy) return;
    this.#world.kernel.schedule(RESTART_MS, () => {
      if (this.#newest === process && (this.isLasting || this.#world.phase !== "ending"))
        this.start();
    });
  }
}
