import { once } from "node:events";
import { createServer } from "node:net";
import { type BrokerId, brokerId, present } from "@stratalog/base";
import type { TcpPeerLink } from "../node/tcp-peer-link.ts";
import type { PeerAddress } from "../ports/peer-link.ts";
import { type PeerLinkRig, testHello } from "./peer-link-contract.ts";
import type { RecordingPeerHandler } from "./recording-peer-handler.ts";

/** Address on which the links under test listen. */
export const RIG_HOST = "127.0.0.1";
/** The two brokers of a rig. */
export const RIG_BROKERS: readonly [BrokerId, BrokerId] = [brokerId(1), brokerId(2)];

/** Two links over TCP on loopback, with or without TLS, started and crashed by number. */
export class TcpRig implements PeerLinkRig {
  readonly until: PeerLinkRig["until"];
  readonly #createLink: (port: number) => TcpPeerLink;
  readonly #links = new Map<BrokerId, TcpPeerLink>();
  readonly #addresses = new Map<BrokerId, PeerAddress>();
  #lives = 0;

  constructor(options: {
    /** A link that listens on a port of {@link RIG_HOST}. */
    readonly createLink: (port: number) => TcpPeerLink;
    /** Waits for a condition in real time, within a limit. */
    readonly until: PeerLinkRig["until"];
  }) {
    this.until = options.until;
    this.#createLink = options.createLink;
  }

  link(broker: BrokerId): TcpPeerLink {
    return present(this.#links.get(broker), `link of broker ${broker}`);
  }

  async start(broker: BrokerId, handler: RecordingPeerHandler): Promise<void> {
    for (const id of RIG_BROKERS) {
      if (this.#addresses.has(id)) continue;
      this.#addresses.set(id, { host: RIG_HOST, port: await freePort() });
    }
    const link = this.#createLink(present(this.#addresses.get(broker), "address").port);
    this.#links.set(broker, link);
    link.setHello(testHello(broker, `life-${this.#lives++}`));
    link.setPeers(this.#addresses);
    await link.start(handler);
  }

  async crash(broker: BrokerId): Promise<void> {
    await this.link(broker).stop();
  }

  async close(): Promise<void> {
    for (const link of this.#links.values()) await link.stop();
  }
}

/** Above the ports of test clusters, and below those that an outgoing connection could take. */
const [FIRST_PORT, PORT_COUNT] = [32_000, 768];
let nextIndex = process.pid * 97;

async function freePort(): Promise<number> {
  for (let tries = 0; tries < PORT_COUNT; tries++) {
    const port = FIRST_PORT + (nextIndex++ % PORT_COUNT);
    const server = createServer().listen(port, RIG_HOST);
    const [{ status }] = await Promise.allSettled([once(server, "listening")]);
    if (status === "rejected") continue;
    await once(server.close(), "close");
    return port;
  }
  throw new Error(`no free port on ${RIG_HOST}`);
}
