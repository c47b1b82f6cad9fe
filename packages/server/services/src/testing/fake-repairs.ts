import { brokerId, refusalError } from "@stratalog/base";
import { type ClusterHealth, requestedMove, wantCommand } from "@stratalog/metadata";
import type { RepairRequest, Repairs, RepairsView } from "../ports/repairs.ts";
import type { FakeCluster } from "./fake-cluster.ts";

const HEALTH: ClusterHealth = {
  brokerOf: () => ({ state: "steady", roomBytes: 1 }),
  troubleOf: () => undefined,
  sizeBytesOf: () => 0,
  peakBytesOf: () => 0,
  copiedBytesOf: () => 0,
};

const VIEW: RepairsView = {
  repairs: [
    {
      name: "orders/0",
      reason: "lost",
      state: "moving",
      from: [brokerId(2)],
      to: [brokerId(3)],
      detail: "copying",
      copiedBytes: 10,
      totalBytes: 30,
      ageMs: 1_500.5,
    },
  ],
  counts: { moving: 1, waiting: 2, blocked: 3 },
  bytesLeft: 20,
  brokers: [
    {
      brokerId: brokerId(2),
      state: "away",
      lostInMs: 0.5,
      replicaCount: 3,
      replicaBytes: 30,
      movingCount: 1,
    },
  ],
};

/** Repairs with a fixed view. Moves become wanted in the cluster's metadata, and never settle. */
export class FakeRepairs implements Repairs {
  readonly #cluster: FakeCluster;

  constructor(cluster: FakeCluster) {
    this.#cluster = cluster;
  }

  async request(request: RepairRequest): Promise<RepairsView> {
    if (!("topic" in request)) return VIEW;
    const change = requestedMove(this.#cluster.image, HEALTH, request);
    if (change !== undefined && "code" in change) throw refusalError(change);
    const isDryRun = request.type === "move" && request.isDryRun === true;
    if (change !== undefined && !isDryRun) await this.#cluster.submit(wantCommand(change));
    return VIEW;
  }
}
