import { once } from "node:events";
import type { Socket } from "node:net";
import type { Api } from "@stratalog/kafka-protocol";
import type { Carrier } from "../../kit/faults/tcp-balancer.ts";

/** Sends a request that was held back, and resolves when the broker has answered it. */
export type Delivery = () => Promise<void>;

interface Trap {
  readonly apiKey: number;
  /** The request must contain this text, such as its transactional id. */
  readonly text: string;
  readonly spring: (deliver: Delivery) => void;
}

const LENGTH_BYTES = 4;

/** Carries Kafka's requests through a proxy, as a network that delays some of them. */
export class RequestTraps {
  readonly #traps = new Set<Trap>();

  /** Holds the next such request back. Its client loses the connection; the broker does not. */
  holdNext({ key: apiKey }: Api, text: string): Promise<Delivery> {
    return new Promise((spring) => this.#traps.add({ apiKey, text, spring }));
  }

  readonly carry: Carrier = (client, broker, detach) => {
    let unsent = Buffer.alloc(0);
    broker.on("data", (chunk) => client.write(chunk));
    client.on("data", (chunk) => {
      unsent = Buffer.concat([unsent, chunk]);
      while (unsent.length >= LENGTH_BYTES) {
        const frameBytes = LENGTH_BYTES + unsent.readInt32BE(0);
        if (unsent.length < frameBytes) return;
        const frame = unsent.subarray(0, frameBytes);
        unsent = unsent.subarray(frameBytes);
        if (this.#hold(frame, broker)) {
          detach();
          return void client.destroy();
        }
        broker.write(frame);
      }
    });
  };

  #hold(frame: Buffer, broker: Socket): boolean {
    const trap = [...this.#traps].find(({ apiKey, text }) => {
      return frame.readInt16BE(LENGTH_BYTES) === apiKey && frame.includes(text);
    });
    if (trap === undefined) return false;
    this.#traps.delete(trap);
    trap.spring(async () => {
      broker.write(frame);
      await once(broker, "data");
      broker.destroy();
    });
    return true;
  }
}
