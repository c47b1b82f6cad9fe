import { setTimeout as delay } from "node:timers/promises";
import { present, type Random } from "@stratalog/base";
import type { BrokerProcess } from "../../../test/kit/clusters/broker-process.ts";
import type { ProcessCluster } from "../../../test/kit/clusters/process-cluster.ts";
import { crash, pause } from "../../../test/kit/faults/broker-faults.ts";
import type { Network } from "../network/network.ts";

/** `raft.election.ms` of the brokers. */
export const ELECTION_MS = 600;

interface Scene {
  readonly cluster: ProcessCluster;
  readonly network: Network;
  readonly victim: BrokerProcess;
  readonly others: readonly number[];
  /** How long a fault lasts: mostly beyond an election, and often beyond the clients' timeouts. */
  readonly lastsMs: number;
  /** Mends a fault after `lastsMs`. */
  readonly lasting: (mend: () => void) => Promise<void>;
}

const FAULTS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "kill of one": ({ victim }) => crash(victim),
  "kill of all": ({ cluster }) => crash(...cluster.brokers),
  pause: ({ victim, lastsMs }) => pause(victim, lastsMs),
  isolation: ({ network, victim, others, lasting }) =>
    lasting(network.peers.cut(victim.plan.id, others)),
  "cut link": ({ network, victim, others, lasting }) =>
    lasting(network.peers.cut(victim.plan.id, others.slice(0, 1))),
  "cut clients": ({ network, victim, lasting }) => lasting(network.cutClients(victim.plan.id)),
};

/** Each fault once, in a random order. */
export class Faults {
  readonly #cluster: ProcessCluster;
  readonly #network: Network;
  readonly #random: Random;
  #calmSinceMs = 0;

  constructor(cluster: ProcessCluster, network: Network, random: Random) {
    this.#cluster = cluster;
    this.#network = network;
    this.#random = random;
  }

  isCalmSince(atMs: number): boolean {
    return this.#calmSinceMs <= atMs;
  }

  /** `strike` resolves when all brokers run and are linked again. */
  plan(): { name: string; brokerId: number; strike: () => Promise<void> }[] {
    const [cluster, network, random] = [this.#cluster, this.#network, this.#random];
    return shuffled(Object.entries(FAULTS), random).map(([name, fault]) => {
      const [first, ...rest] = shuffled(cluster.brokers, random);
      const victim = present(first, "a broker");
      const others = rest.map(({ plan }) => plan.id);
      const lastsMs = ELECTION_MS + random.below(2 * ELECTION_MS);
      const lasting = (mend: () => void): Promise<void> => delay(lastsMs).then(mend);
      const strike = async (): Promise<void> => {
        this.#calmSinceMs = Number.POSITIVE_INFINITY;
        await fault({ cluster, network, victim, others, lastsMs, lasting });
        this.#calmSinceMs = performance.now();
      };
      return { name, brokerId: victim.plan.id, strike };
    });
  }
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const drawn = items.map((item) => ({ item, rank: random.uint32() }));
  return drawn.toSorted((a, b) => a.rank - b.rank).map(({ item }) => item);
}
