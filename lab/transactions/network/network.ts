import { present } from "@stratalog/base";
import { BrokerProcess } from "../../../test/kit/clusters/broker-process.ts";
import { freePorts } from "../../../test/kit/clusters/free-ports.ts";
import type { ProcessCluster } from "../../../test/kit/clusters/process-cluster.ts";
import { grpcCarrier } from "./grpc-carrier.ts";
import { HeldRequests } from "./held-requests.ts";
import { kafkaCarrier } from "./kafka-carrier.ts";
import { PeerLinks } from "./peer-links.ts";
import { type Carrier, Relay } from "./relay.ts";

/** Relays between the brokers, and before their ports for clients. The main client port has none. */
export class Network implements Disposable {
  readonly held = new HeldRequests();
  readonly peers = new PeerLinks();
  readonly grpcAddresses: string[] = [];
  readonly kafkaAddresses: string[] = [];
  readonly #relays: Relay[] = [];
  readonly #clientRelays = new Map<number, readonly Relay[]>();

  /** Changes the plans of brokers that have not started, so that they advertise the relays. */
  async surround(cluster: ProcessCluster): Promise<void> {
    const plans = [];
    const seeds: string[] = [];
    for (const { plan } of cluster.brokers) {
      const [grpcPort = 0, kafkaPort = 0] = await freePorts(2);
      const grpc = await this.#open(grpcPort, grpcCarrier(this.held));
      const kafka = await this.#open(kafkaPort, kafkaCarrier(this.held));
      const peer = await this.#open(plan.peerPort, this.peers.carrierTo(plan.id));
      this.#clientRelays.set(plan.id, [grpc.relay, kafka.relay]);
      this.grpcAddresses.push(`127.0.0.1:${grpc.port}`);
      this.kafkaAddresses.push(`127.0.0.1:${kafka.port}`);
      seeds.push(`${plan.id}@127.0.0.1:${peer.port}`);
      const settings = {
        ...plan.settings,
        "listeners.external.port": grpcPort,
        "listeners.external.advertised.port": grpc.port,
        "listeners.kafka.port": kafkaPort,
        "listeners.kafka.advertised.port": kafka.port,
        "listeners.peer.advertised.port": peer.port,
      };
      plans.push({ ...plan, seeds, settings });
    }
    cluster.brokers = plans.map((plan) => new BrokerProcess(plan));
  }

  /** Breaks the clients' connections to a broker, until the returned function is called. */
  cutClients(brokerId: number): () => void {
    const relays = present(this.#clientRelays.get(brokerId), "the broker's relays");
    const mends = relays.map((relay) => relay.cut());
    return () => mends.forEach((mend) => mend());
  }

  [Symbol.dispose](): void {
    for (const relay of this.#relays) relay[Symbol.dispose]();
  }

  async #open(brokerPort: number, carry: Carrier): Promise<{ port: number; relay: Relay }> {
    const [port = 0] = await freePorts(1);
    const relay = await Relay.open(port, brokerPort, carry);
    this.#relays.push(relay);
    return { port, relay };
  }
}
