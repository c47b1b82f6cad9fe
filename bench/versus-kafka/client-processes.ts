import type { LoadClient } from "../kafka/load-client.ts";

/** The load processes of one client library. Each starts at its first use, and serves every run. */
export class ClientProcesses implements Disposable {
  readonly #start: (heapMiB: number) => LoadClient;
  readonly #running = new Map<string, LoadClient>();

  constructor(start: (heapMiB: number) => LoadClient) {
    this.#start = start;
  }

  /** The process that keeps this much alive, and has this number among those that do. */
  get({ heapMiB = 0, number = 0 } = {}): LoadClient {
    const key = `${heapMiB} ${number}`;
    const client = this.#running.get(key) ?? this.#start(heapMiB);
    this.#running.set(key, client);
    return client;
  }

  [Symbol.dispose](): void {
    for (const client of this.#running.values()) client[Symbol.dispose]();
  }
}
