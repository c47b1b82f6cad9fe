import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { keyName, KeyedMutex } from "./keyed-mutex.ts";

/** A slow command holds up the others for no longer than this at a time. */
const HOLD_MS_MAX = 500;
const mutexByCluster = new WeakMap<Cluster, KeyedMutex>();

/**
 * Lets a command that has lost a conflict go before its client's newer commands on the same
 * entities. The loser has to read first and they do not, so it would otherwise lose for as long as
 * they keep coming. Losers go one at a time, since all but one would lose again.
 */
export class Precedence {
  readonly #scope: Scope;
  readonly #mutex: KeyedMutex;
  readonly #signal: AbortSignal | undefined;
  /** The entities on which the command has lost. */
  #names: readonly string[] = [];
  #lock: { resolve(): void } | undefined;

  /** Call `release` when the command has ended. */
  constructor(cluster: Cluster, signal: AbortSignal | undefined) {
    this.#scope = cluster.scope;
    this.#signal = signal;
    this.#mutex = mutexByCluster.get(cluster) ?? new KeyedMutex(cluster.scope);
    mutexByCluster.set(cluster, this.#mutex);
  }

  /** Waits for an entity's losers, if it has any. A loser does not, as they may be waiting for it. */
  giveWay(topic: string, key: Uint8Array): Promise<unknown> | undefined {
    if (this.#mutex.count === 0 || this.#names.length > 0) return undefined;
    const ended = this.#mutex.ended(nameOf(topic, key));
    return ended && this.#scope.race(ended, this.#signal);
  }

  /** Notes a lost conflict, and resolves when the command may go. */
  async claim(topic: string, keys: readonly Uint8Array[]): Promise<void> {
    const names = new Set([...this.#names, ...keys.map((key) => nameOf(topic, key))]);
    if (this.#lock !== undefined && names.size === this.#names.length) return;
    // Queueing for all entities at once keeps two commands from waiting for each other.
    this.release();
    this.#names = [...names];
    const lock = (this.#lock = Promise.withResolvers<void>());
    const starts = this.#names.map((name) => {
      const start = Promise.withResolvers<void>();
      const hold = (): Promise<void> => {
        start.resolve();
        return lock.promise;
      };
      void this.#mutex.run(name, hold);
      return start.promise;
    });
    await this.#scope.race(Promise.all(starts), this.#signal);
    void this.#scope.waitFor(lock.promise, HOLD_MS_MAX).then(() => {
      if (this.#lock === lock) this.release();
    });
  }

  release(): void {
    this.#lock?.resolve();
    this.#lock = undefined;
  }
}

function nameOf(topic: string, key: Uint8Array): string {
  return `${topic}/${keyName(key)}`;
}
