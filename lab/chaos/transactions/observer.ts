import { setTimeout as delay } from "node:timers/promises";
import { machineClock, machineTimers, present, silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import type { Connection } from "@stratalog/client/internal";
import type { HistoryEvent } from "@stratalog/simulator";
import { grpcTransport } from "../../../packages/client/src/grpc/grpc-connection.ts";
import { eventually } from "../../../test/kit/waits/eventually.ts";
import type { Run } from "../run.ts";

const CALL = { timeoutMs: 2_000 };
/** A bound and no claim: a call may have to outlast a restart of all brokers. */
const REQUEST_MS_MAX = 90_000;
const RETRY_MS = 20;

/** A client beside those under test, which finds out what the cluster holds. */
export class Observer {
  readonly client: Stratalog;
  readonly #connections: readonly Connection[];
  /** Which connection has answered for a group last. */
  readonly #lastAnswered = new Map<string, number>();

  constructor({ client, cluster }: Run) {
    const logger = silentLogger;
    this.client = client;
    const transport = grpcTransport({ clock: machineClock, timers: machineTimers, logger });
    this.#connections = cluster.addresses.map((address) => transport.connect(address));
  }

  /** A group's offsets as a new member gets them: once none of them is pending. -1 for none. */
  async positions(group: string, topic: string, partitions: number[]): Promise<number[]> {
    const request = { groupId: group, partitions: [{ topic, partitions }] };
    const untilMs = performance.now() + REQUEST_MS_MAX;
    for (let index = this.#lastAnswered.get(group) ?? 0; ; index++) {
      const broker = present(this.#connections[index % this.#connections.length], "a broker");
      try {
        const { offsets } = await broker.call("GroupService", "fetchOffsets", request, CALL);
        this.#lastAnswered.set(group, index);
        return offsets.map(({ offset }) => Number(offset));
      } catch (cause) {
        if (performance.now() > untilMs) {
          throw new Error(`group ${group} has no stable offsets`, { cause });
        }
        // The first such call creates the groups' topic.
        const found = broker.call("GroupService", "findCoordinator", { groupId: group }, CALL);
        await Promise.all([found.catch(() => "the next broker is asked"), delay(RETRY_MS)]);
      }
    }
  }

  /** Sums over a topic's partitions: records below the stable offset, and those from it on. */
  async extent(topic: string): Promise<{ stableCount: number; openCount: number }> {
    const ends = await this.client.admin().describeEnds(topic);
    const sumOf = (name: "stableOffset" | "endOffset"): number =>
      ends.reduce((sum, end) => sum + Number(end[name]), 0);
    const stableCount = sumOf("stableOffset");
    return { stableCount, openCount: sumOf("endOffset") - stableCount };
  }

  /** Waits until the ids are idle. The topic's stable offsets must then be its ends. */
  async settled(topic: string, transactionalIds: readonly string[]): Promise<void> {
    await eventually("all coordinators are idle", async () => {
      const all = await this.client.admin().listTransactions({ includeIdle: true });
      const listed = new Set(all.map(({ transactionalId }) => transactionalId));
      // The list lacks the ids of a coordinator that does not answer.
      const isWhole = transactionalIds.every((id) => listed.has(id));
      return isWhole && all.every(({ state }) => state === "idle");
    });
    // An idle coordinator has heard from each participant, so this needs no wait.
    const { openCount } = await this.extent(topic);
    if (openCount > 0) throw new Error(`${openCount} records of ${topic} are not stable`);
  }

  async stored(topic: string): Promise<Extract<HistoryEvent, { type: "stored" }>[]> {
    const events = [];
    for await (const record of this.client.replay({ topic })) {
      const { partition, position: offset } = record;
      events.push({
        type: "stored" as const,
        topic,
        partition,
        offset,
        value: record.text() ?? "",
      });
    }
    return events;
  }
}
