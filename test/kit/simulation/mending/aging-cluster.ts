import { CodedError, present } from "@stratalog/base";
import { CALL } from "../changing-cluster.ts";
import { AGING_LIMITS, InspectedCluster } from "../inspected-cluster.ts";

/** Only damage can be the reason to replace a replica. */
const SETTINGS = [
  "repair.after.ms=900000",
  "auto.replica.rebalance.enable=false",
  "log.cleaner.dedupe.buffer.size=4096",
  "groups.topic.num.partitions=1",
];

/** A cluster for scripted tests with one partition, `orders/0`, whose old segments go bad. */
export class AgingCluster extends InspectedCluster {
  constructor(options: ConstructorParameters<typeof InspectedCluster>[0]) {
    super({ ...options, settings: [...SETTINGS, ...(options.settings ?? [])] });
    this.segmentBytes = 3_072;
    for (const machine of this.machines) machine.storageLimits = AGING_LIMITS;
  }

  override async createTopic(config: Readonly<Record<string, string>> = {}): Promise<void> {
    const creation = { name: "orders", partitionCount: 1, config, isDryRun: false };
    await this.settled(this.services.topics.create(creation, CALL));
    await this.leader(0);
  }

  /** Lets snapshots and checkpoints cover what all replicas have applied. Returns its last index. */
  async age(): Promise<number> {
    const replicas = [...this.replicas.values()];
    const lastIndex = Math.min(...replicas.map(({ log }) => log.appliedIndex));
    await this.settled(Promise.all(replicas.map(async ({ hosted }) => hosted.saveSnapshot?.())));
    await this.pass(AGING_LIMITS.checkpointIntervalMs + 200);
    return lastIndex;
  }

  /** Flips a bit in the record at an offset. */
  flip(id: number, offset: number): void {
    const stored = this.frames(id).find(
      ({ frame }) => frame.baseOffset <= offset && offset < frame.baseOffset + frame.span,
    );
    const { frame, path, endPosition } = present(stored, `offset ${offset} on broker ${id}`);
    const flipped = Uint8Array.of((frame.payload.at(-1) ?? 0) ^ 1);
    this.diskOf(id).fileSystem.damage(path, endPosition - 1, flipped);
  }

  /** Verifies each segment of a broker's replica. Never ends if the broker crashes meanwhile. */
  async scrub(id: number): Promise<void> {
    const log = this.replicas.get(id)?.log;
    for (const { baseIndex } of log?.segments() ?? []) {
      await log?.verifySegment(baseIndex, { admit: async () => {} }).catch((error: unknown) => {
        if (!CodedError.is(error) || error.code !== "BROKER_NOT_AVAILABLE") throw error;
      });
    }
  }

  /** How many lines of the brokers' logs contain a text. */
  countLines(text: string): number {
    return this.lines.filter((line) => line.includes(text)).length;
  }

  /** Lets time pass until these brokers' replicas are intact. */
  repaired(...ids: readonly number[]): Promise<void> {
    const isRepaired = (id: number): boolean => this.replicas.has(id) && this.isIntact(id);
    return this.reach(() => ids.flatMap((id) => (isRepaired(id) ? [] : `broker ${id} is damaged`)));
  }
}
