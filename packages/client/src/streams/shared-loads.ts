import type { Scope } from "../runtime/scope.ts";
import { SharedRuns } from "../runtime/shared-runs.ts";
import { keyName } from "./keyed-mutex.ts";

interface Pass<Loaded> {
  readonly loaded: Loaded;
  isTaken: boolean;
}

/**
 * Lets concurrent loads of a key share one pass through its events. A load that arrives during a
 * pass waits for the next one, because it must see every event that was acknowledged before it.
 */
export class SharedLoads<Loaded> {
  readonly #scope: Scope;
  readonly #load: (key: Uint8Array, signal: AbortSignal) => Promise<Loaded>;
  readonly #keys = new Map<string, { readonly runs: SharedRuns<Pass<Loaded>>; count: number }>();

  constructor(scope: Scope, load: (key: Uint8Array, signal: AbortSignal) => Promise<Loaded>) {
    this.#scope = scope;
    this.#load = load;
  }

  /** `isOwn` is true for one caller of a pass. The others must copy what they may change. */
  async load(key: Uint8Array, signal: AbortSignal | undefined) {
    const name = keyName(key);
    const shared = this.#keys.getOrInsertComputed(name, () => ({
      runs: new SharedRuns<Pass<Loaded>>(),
      count: 0,
    }));
    shared.count++;
    // A caller that has aborted may use its key's buffer again while the pass goes on.
    const own = Buffer.from(key);
    try {
      const pass = await shared.runs.run(name, signal, async (stop) => {
        this.#scope.check();
        return { loaded: await this.#load(own, stop), isTaken: false };
      });
      const isOwn = !pass.isTaken;
      pass.isTaken = true;
      return { loaded: pass.loaded, isOwn };
    } finally {
      if (--shared.count === 0) this.#keys.delete(name);
    }
  }
}
