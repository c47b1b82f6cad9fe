import { type BrokerId, silentLogger } from "@stratalog/base";
import { RaftHost } from "@stratalog/raft-host";
import { type RaftHostOptions } from "@stratalog/raft-host/testing";
import { testHello } from "@stratalog/raft-host/testing";
import type { SimNode } from "../kernel/sim-node.ts";
import type { SimNetwork } from "../network/sim-network.ts";
import { SimPeerLink } from "../network/sim-peer-link.ts";

export interface SimHostOptions
  extends Pick<
    RaftHostOptions,
    "storage" | "codec" | "limits" | "takesRecords" | "onGroupFailed" | "electionMs" | "tickMs"
  > {
  readonly network: SimNetwork;
  readonly node: SimNode;
  /** All brokers, including this one. */
  readonly brokers: readonly BrokerId[];
}

/** A real Raft host for one run of a simulated machine, and its link to the others. */
export interface SimHost {
  readonly host: RaftHost;
  readonly link: SimPeerLink;
}

/** Small, so that messages and snapshots are sent in parts. */
const LIMITS = { snapshotPartBytes: 5, appendBytesMax: 500, inflightBytesMax: 2000 };

/** Starts a host on a machine that has booted. */
export function startHost(options: SimHostOptions): SimHost {
  const { network, node, brokers, limits, ...given } = options;
  const link = new SimPeerLink(network, node);
  link.setHello(testHello(link.broker, `life-${node.runNumber}`));
  link.setPeers(new Map(brokers.map((id) => [id, { host: "sim", port: id }])));
  const host = new RaftHost({
    ...given,
    brokerId: link.broker,
    clock: node.clock,
    timers: node.timers,
    random: node.random.fork("raft"),
    peers: link,
    logger: silentLogger,
    limits: { ...LIMITS, ...limits },
  });
  void link.start({
    onMessage: (from, lane, _kind, payload) => host.handlePeerMessage(from, lane, payload),
    onPeerUp: (peer) => host.onPeerUp(peer),
    onPeerDown: (peer, reason) => host.onPeerDown(peer, reason),
    onDrained: (peer, lane) => host.onDrained(peer, lane),
    checkHello: () => undefined,
  });
  host.start();
  return { host, link };
}
