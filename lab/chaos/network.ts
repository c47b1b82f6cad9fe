import { must } from "@stratalog/simulator";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { type Carrier, TcpBalancer } from "../../test/kit/faults/tcp-balancer.ts";
import { PeerLinks } from "./peer-links.ts";

export interface NetworkPlan {
  /** With one address, nothing listens at the advertised ones. Default: directly. */
  readonly connects?: "directly" | "through one address";
  readonly carriers?: Readonly<Record<"external" | "kafka", Carrier>>;
  readonly faults: readonly string[];
}

/** These ports are above those of test clusters, and below those of outgoing connections. */
const [FIRST_PORT, END_PORT, BLOCK_PORTS] = [32_000, 32_768, 32];

/** Proxies between the brokers, and before their ports for clients. The main client port has none. */
export class Network {
  readonly peers = new PeerLinks();
  readonly addresses = { external: [] as string[], kafka: [] as string[] };
  readonly #entrances: { brokerId: number; listener: string; proxy: TcpBalancer; port: number }[] =
    [];

  /** Changes the plans of brokers that have not started, so that they advertise the proxies. */
  static async around(cluster: ProcessCluster, { connects, carriers, faults }: NetworkPlan) {
    const [network, seeds] = [new Network(), [] as string[]];
    let lastPort = await claimPorts();
    const isHidden = connects === "through one address";
    for (const { plan } of cluster.brokers) {
      const settings = { ...plan.settings };
      const ports = { clientPort: ++lastPort, peerPort: ++lastPort, httpPort: ++lastPort };
      Object.assign(plan, { ...ports, seeds, settings });
      for (const listener of ["external", "kafka"] as const) {
        const port = ++lastPort;
        const proxy = await TcpBalancer.start([port], carriers && { carry: carriers[listener] });
        network.#entrances.push({ brokerId: plan.id, listener, proxy, port });
        network.addresses[listener].push(proxy.address);
        settings[`listeners.${listener}.port`] = port;
        settings[`listeners.${listener}.advertised.port`] = isHidden ? ++lastPort : proxy.port;
      }
      // A proxy delays heartbeats while this process is busy, so only runs with cuts have one.
      const carry = faults.includes("isolation") && network.peers.carrierTo(plan.id);
      const port = carry
        ? (await TcpBalancer.start([plan.peerPort], { carry })).port
        : plan.peerPort;
      settings["listeners.peer.advertised.port"] = port;
      if (plan.id <= 3) seeds.push(`${plan.id}@127.0.0.1:${port}`);
    }
    if (isHidden) {
      const entrances = network.#entrances.filter(({ listener }) => listener === "external");
      const balancer = await TcpBalancer.start(entrances.map(({ proxy }) => proxy.port));
      network.addresses.external = [balancer.address];
    }
    return network;
  }

  /** Breaks the clients' connections to a broker, until the returned function is called. */
  cutClients(id: number): () => void {
    const entrances = this.#entrances.filter(({ brokerId }) => brokerId === id);
    for (const { proxy } of entrances) {
      proxy.ports = [];
      proxy.cut();
    }
    return () => entrances.forEach(({ proxy, port }) => (proxy.ports = [port]));
  }
}

/** A killed broker's ports look free. So a run owns a block of them, by listening on its first. */
async function claimPorts(): Promise<number> {
  for (let port = FIRST_PORT; ; port += BLOCK_PORTS) {
    must(port < END_PORT, `other runs have all ports from ${FIRST_PORT} to ${END_PORT}`);
    if (await TcpBalancer.start([], { port }).catch(() => false)) return port;
  }
}
