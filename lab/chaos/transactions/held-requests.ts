import type { Readable } from "node:stream";

/** The requests of a transaction. gRPC adds partitions and groups by one call, `add`. */
export type RequestKind = "add" | "produce" | "add group" | "offsets" | "end";

/** A request that the network has kept, while its client saw the connection break. */
export interface HeldRequest {
  /** Resolves with whether the broker has answered; false when its connection has ended. */
  deliver(): Promise<boolean>;
}

interface Order {
  readonly kind: RequestKind;
  readonly take: (request: HeldRequest) => void;
}

/** Which request of which writer the relays keep back next. */
export class HeldRequests {
  readonly #orders = new Map<string, Order>();

  /** Replaces the writer's order. Its requests are those that contain its name. */
  holdNext(writer: string, kind: RequestKind, take: Order["take"]): void {
    this.#orders.set(writer, { kind, take });
  }

  /** Returns true when the request is held: the relay must then break the client's connection. */
  offer(kind: RequestKind | undefined, bytes: Buffer, request: HeldRequest): boolean {
    for (const [writer, order] of this.#orders) {
      if (order.kind !== kind || !bytes.includes(writer)) continue;
      this.#orders.delete(writer);
      order.take(request);
      return true;
    }
    return false;
  }
}

/** Resolves with whether one of the events came before the stream closed. */
export function answered(stream: Readable, ...events: readonly string[]): Promise<boolean> {
  return new Promise((resolve) => {
    for (const event of events) stream.once(event, () => resolve(true));
    stream.once("close", () => resolve(false)).resume();
  });
}
