import type { Socket } from "node:net";
import { decodeHandshake } from "../../packages/log/raft-host/src/core/handshake.ts";
import type { Carrier } from "../../test/kit/faults/tcp-balancer.ts";

interface Link {
  readonly ends: readonly [number, number];
  readonly sockets: readonly [Socket, Socket];
}

/** The connections between brokers. A cut link is silent, and delivers late what it has kept. */
export class PeerLinks {
  readonly #links = new Set<Link>();
  #isCut: (ends: Link["ends"]) => boolean = () => false;

  /** For the proxy in front of a broker's peer port. */
  carrierTo(brokerId: number): Carrier {
    return (dialler, broker) => {
      // A hello is one small write, and names the broker that dials.
      dialler.once("data", (first: Buffer) => {
        const decoded = decodeHandshake(first);
        const from = decoded.kind === "handshake" ? decoded.handshake.hello?.brokerId : undefined;
        if (from === undefined) return void dialler.destroy();
        const link: Link = { ends: [from, brokerId], sockets: [dialler, broker] };
        dialler.pause().unshift(first);
        dialler.on("data", (chunk) => broker.write(chunk));
        broker.on("data", (chunk) => dialler.write(chunk));
        dialler.on("close", () => this.#links.delete(link));
        this.#links.add(link);
        this.#adjust(link);
      });
    };
  }

  /** Cuts the links of a broker to the given others, until the returned function is called. */
  cut(brokerId: number, others: readonly number[]): () => void {
    this.#set((ends) => ends.includes(brokerId) && others.some((id) => ends.includes(id)));
    return () => this.#set(() => false);
  }

  #set(isCut: (ends: Link["ends"]) => boolean): void {
    this.#isCut = isCut;
    for (const link of this.#links) this.#adjust(link);
  }

  #adjust({ ends, sockets }: Link): void {
    for (const socket of sockets) socket[this.#isCut(ends) ? "pause" : "resume"]();
  }
}
