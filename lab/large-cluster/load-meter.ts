import process from "node:process";
import { decodeUtf8 } from "@stratalog/base";
import { decodeRequest, decodeResponse, PEER_MESSAGE } from "@stratalog/raft-host/testing";
import type { SimulatedCluster } from "../../test/kit/simulation/simulated-cluster.ts";

/** Messages and bytes are those sent and received. A task is one wake-up of the event loop. */
export const MEASURES = ["messages", "bytes", "tasks", "cpuMs"] as const;
export type Load = Record<(typeof MEASURES)[number], number>;

/** What the brokers did in one phase. */
export interface Reading {
  readonly simulatedMs: number;
  /** Of each broker that did anything. */
  readonly brokers: readonly Load[];
  /** Messages and bytes of the whole cluster: Raft's, of each topic of gossip, and of each call. */
  readonly subjects: ReadonlyMap<string, Load>;
}

/** Counts what each broker of a simulated cluster sends, receives and computes. */
export class LoadMeter {
  readonly #cluster: SimulatedCluster;
  /** The method of each unanswered call. */
  readonly #methods = new Map<string, string>();
  #brokers = new Map<number, Load>();
  #subjects = new Map<string, Load>();
  /** The broker whose task the current event runs. */
  #running: Load | undefined;
  #taskStartMs = 0;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    cluster.network.tap = (from, to, kind, payload) => {
      const subject = loadOf(this.#subjects, this.#subjectOf(from, to, kind, payload));
      for (const load of [subject, loadOf(this.#brokers, from), loadOf(this.#brokers, to)]) {
        load.messages++;
        load.bytes += payload.length;
      }
    };
    for (const { id, node } of cluster.machines) {
      node.onTask = () => {
        this.#running = loadOf(this.#brokers, id);
        this.#running.tasks++;
        this.#taskStartMs = cpuMs();
      };
    }
    // The kernel calls this after the promises of the task have settled.
    cluster.kernel.onEvent = () => {
      if (this.#running !== undefined) this.#running.cpuMs += cpuMs() - this.#taskStartMs;
      this.#running = undefined;
    };
  }

  async during(phase: () => Promise<unknown>): Promise<Reading> {
    const { kernel } = this.#cluster;
    const startMs = kernel.monotonicMs();
    this.#brokers = new Map();
    this.#subjects = new Map();
    await phase();
    const simulatedMs = kernel.monotonicMs() - startMs;
    return { simulatedMs, brokers: [...this.#brokers.values()], subjects: this.#subjects };
  }

  #subjectOf(from: number, to: number, kind: number, payload: Uint8Array): string {
    if (kind === PEER_MESSAGE.raft) return "raft";
    // Gossip begins with the length of its topic, which fits one byte.
    if (kind === PEER_MESSAGE.gossip) return decodeUtf8(payload.subarray(1, 1 + (payload[0] ?? 0)));
    if (kind === PEER_MESSAGE.request) {
      const { correlation, method } = decodeRequest(payload);
      this.#methods.set(`${from} ${to} ${correlation}`, method);
      return method;
    }
    const call = `${to} ${from} ${decodeResponse(payload).correlation}`;
    const method = this.#methods.get(call) ?? "unknown";
    this.#methods.delete(call);
    return method;
  }
}

function loadOf<Key>(loads: Map<Key, Load>, key: Key): Load {
  const load = loads.get(key) ?? { messages: 0, bytes: 0, tasks: 0, cpuMs: 0 };
  loads.set(key, load);
  return load;
}

/** Processor time, which unlike the clock does not count what other programs do. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
