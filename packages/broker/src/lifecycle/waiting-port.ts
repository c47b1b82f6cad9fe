import type { ClientPort } from "@stratalog/gateways";
import type { ClusterMetadata } from "@stratalog/services";

/**
 * A port that refuses connections until the broker has metadata. Kafka's protocol cannot say "not
 * yet", and clients that are accepted and then disconnected do not try their next address.
 */
export class WaitingPort implements ClientPort {
  readonly #port: ClientPort;
  readonly #metadata: Pick<ClusterMetadata, "image" | "onChange">;
  readonly #onFailure: (error: unknown) => void;
  #stopWatching: (() => void) | undefined;
  #opening: Promise<unknown> = Promise.resolve();

  /** `onFailure` is called when another process has taken the address meanwhile. */
  constructor(
    port: ClientPort,
    metadata: Pick<ClusterMetadata, "image" | "onChange">,
    onFailure: (error: unknown) => void,
  ) {
    this.#port = port;
    this.#metadata = metadata;
    this.#onFailure = onFailure;
  }

  get connectionCount(): number {
    return this.#port.connectionCount;
  }

  get refusedConnectionCount(): number {
    return this.#port.refusedConnectionCount;
  }

  /** Binds once and lets go again, so that an address that is taken fails the broker's start. */
  async start(): Promise<number> {
    const number = await this.#port.start();
    await this.#port.stop(0);
    this.#stopWatching = this.#metadata.onChange(() => {
      if (this.#metadata.image.clusterId === undefined) return;
      this.#stopWatching?.();
      this.#opening = this.#port.start().catch(this.#onFailure);
    });
    return number;
  }

  /** Resolves when a bind that is under way has ended. */
  async bindEnded(): Promise<void> {
    await this.#opening;
  }

  setServing(isServing: boolean): void {
    this.#port.setServing(isServing);
  }

  async stop(graceMs: number): Promise<void> {
    this.#stopWatching?.();
    await this.#opening;
    await this.#port.stop(graceMs);
  }
}
