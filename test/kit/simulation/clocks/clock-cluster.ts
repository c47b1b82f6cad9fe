import { encodeUtf8, present } from "@stratalog/base";
import { KnownMessageIds } from "@stratalog/key-index";
import type { Settlement } from "@stratalog/queues";
import { BatchBuilder, MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { ANONYMOUS, type QueueCreation } from "@stratalog/services";
import type { PartitionJobs } from "@stratalog/services/testing";
import { CALL, ChangingCluster } from "../changing-cluster.ts";

export const HOUR_MS = 3_600_000;
export const QUEUE = { name: "mail" };

/** Brokers whose wall clocks can be set, with message ids and a queue in partition 0 of `orders`. */
export class ClockCluster extends ChangingCluster {
  readonly calls = new LeaderCalls(this);

  constructor(seed: number, founders: number, settings: readonly string[] = []) {
    super({ seed, founders, joiners: 0, settings, world: "closed" });
  }

  get ids(): readonly number[] {
    return this.machines.map(({ id }) => id);
  }

  async open(config: Readonly<Record<string, string>>, queue?: Partial<QueueCreation>) {
    await this.start(...this.ids);
    await this.createTopic(config);
    if (queue === undefined) return;
    await this.settled(this.services.queues.create({ ...QUEUE, topic: "orders", ...queue }, CALL));
    await this.pass(1_000);
  }

  /** Makes the wall clocks of brokers wrong by so many hours. */
  setClocks(hours: number, ids = this.ids): void {
    this.note(`the clocks of brokers ${ids.join(", ")} are off by ${hours} h`);
    for (const id of ids) this.machine(id).node.skew.wallMs = hours * HOUR_MS;
  }
}

/** Calls at the leader of `orders/0`. Each lets time pass until it has succeeded. */
export class LeaderCalls {
  readonly #cluster: ChangingCluster;

  constructor(cluster: ChangingCluster) {
    this.#cluster = cluster;
  }

  /** Sends a record with a message id. Resolves with whether it was stored. */
  send(id: string): Promise<boolean> {
    return this.#cluster.retried(0, async () => {
      const builder = new BatchBuilder();
      const headers = [{ key: MESSAGE_ID_HEADER, value: encodeUtf8(id) }];
      builder.append({ key: null, value: encodeUtf8(id), headers, timestampMs: 1_000 });
      const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
      const { keys } = this.#leading.finder.findParts(
        { topic: "orders", partition: 0 },
        "produce",
        ANONYMOUS,
      );
      try {
        await present(keys, "the index").produce({ ...request, checksIds: true });
        return true;
      } catch (error) {
        if (error instanceof KnownMessageIds) return false;
        throw error;
      }
    });
  }

  /** Locks jobs that are ready. */
  take(worker = "ann"): Promise<PartitionJobs | undefined> {
    return this.#cluster.retried(0, async () => {
      const sources = [{ queue: this.#leading.work.resolve(QUEUE, ANONYMOUS) }];
      const request = { sources, worker, maxJobs: 500, maxBytes: 1 << 20, maxWaitMs: 100 };
      return (await this.#leading.work.take({ ...request, ...CALL }, ANONYMOUS)).taken[0];
    });
  }

  /** Resolves with whether the lock still held. */
  async settle(
    { queue, token, jobs }: PartitionJobs,
    how: Pick<Settlement, "action" | "delayMs" | "yields">,
  ) {
    const settlements = jobs.map((range) => ({ ...range, holder: { token }, ...how }));
    const refused = await this.#cluster.retried(0, () =>
      this.#leading.work.settle(queue, 0, settlements, ANONYMOUS),
    );
    return refused.length === 0;
  }

  get #leading() {
    const cluster = this.#cluster;
    return present(cluster.machine(present(cluster.leaderId(0), "a leader")).services, "services");
  }
}
