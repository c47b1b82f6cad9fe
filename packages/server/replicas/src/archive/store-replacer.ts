import { type Bucket, idName, partitionFolder, StoredPartition } from "@stratalog/archive";
import { type BrokerId, CodedError, randomUuid, shape, type Shaped } from "@stratalog/base";
import {
  isArchived,
  type MetadataImage,
  shownTopicName,
  type TopicImage,
  topicsByName,
} from "@stratalog/metadata";
import { StoreFailure } from "@stratalog/object-store";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import {
  checkUnprotected,
  type Controller,
  type PartitionRemains,
  type StoreReplacement,
  type StoreReplacements,
} from "@stratalog/services";
import type { LocalBroker } from "../local-broker.ts";
import { type AskLocalRanges, survivingOffsets } from "./local-ranges.ts";

const PROBE_TIMEOUT_MS = 8_000;
const SUBMIT_TIMEOUT_MS = 5_000;
/** How many partitions are looked up in the store, to see that their records are really gone. */
const SAMPLED_PARTITIONS = 256;

const idShape = shape.object({ clusterId: shape.text, storeId: shape.optional(shape.text) });
type StoreIdentity = Shaped<typeof idShape>;

/** Asks whether the store of a broker has an id object. */
const HAS_ID = declareCall({
  method: "archive.has-id",
  callers: "members",
  request: jsonBody(idShape),
  answer: jsonBody(shape.object({ hasId: shape.flag })),
});

/** A name does not identify a deleted topic. */
interface PlannedPartition {
  readonly of: TopicImage;
  readonly remains: PartitionRemains;
}

export interface StoreReplacerOptions {
  readonly bucket: Bucket | undefined;
  readonly controller: Pick<Controller, "submit">;
  readonly askRanges: AskLocalRanges;
}

/**
 * Replaces a lost object store with the one that the brokers are configured with. A store counts as
 * lost only if it answers every broker, and lacks both the cluster's id and the records at stake.
 * The one change is a command of the controller, so an interrupted call leaves nothing half done.
 */
export class StoreReplacer implements Pick<StoreReplacements, "replaceStore"> {
  readonly #local: LocalBroker;
  readonly #options: StoreReplacerOptions;

  constructor(local: LocalBroker, options: StoreReplacerOptions) {
    this.#local = local;
    this.#options = options;
    HAS_ID.serve(local.calls, (id) => this.#probe(id));
  }

  async replaceStore({ isDryRun }: { readonly isDryRun: boolean }): Promise<StoreReplacement> {
    const { image } = this.#local.view;
    const { url } = this.#bucket.store;
    const { claimedBy: clusterId, storeId } = image.archive ?? {};
    const unneeded = { url, isNeeded: false, partitions: [] };
    if (clusterId === undefined) return unneeded;
    const lost = { clusterId, ...(storeId !== undefined && { storeId }) };
    const { having, lacking } = await this.#probeAll(image, lost);
    if (lacking.length === 0) return unneeded;
    if (having.length > 0) {
      throw refusal(
        `it is not lost, because broker ${having.join(", ")} can use it. Give broker ` +
          `${lacking.join(", ")} the same store`,
      );
    }
    const planned = await this.#plan(image);
    const losing = planned.filter(({ remains }) => remains.startOffset < remains.firstKeptOffset);
    await this.#checkGone(image, lost, losing).catch(refuseStoreFailure);
    if (!isDryRun) {
      // The plan is not refused, because an operator needs it to decide about the protection.
      await this.#checkProtection(losing);
      await this.#commit(image, lost).catch(refuseStoreFailure);
    }
    return { url, isNeeded: true, partitions: planned.map(({ remains }) => remains) };
  }

  get #bucket(): Bucket {
    const { bucket } = this.#options;
    if (bucket !== undefined) return bucket;
    throw new CodedError(
      "INVALID_REQUEST",
      `broker ${this.#local.brokerId} has no remote.storage.url`,
    );
  }

  async #probe({ clusterId, storeId }: StoreIdentity) {
    try {
      const hasId = await this.#bucket.hasId(clusterId, storeId);
      // Until the bucket notices the loss, replicas drop records that the plan counts on.
      if (!hasId && this.#bucket.isVerified) await Promise.allSettled([this.#bucket.verify()]);
      return { hasId };
    } catch (error) {
      throw error instanceof StoreFailure
        ? new CodedError("INVALID_REQUEST", error.message)
        : error;
    }
  }

  async #probeAll({ brokers }: MetadataImage, id: StoreIdentity) {
    const { brokerId, calls } = this.#local;
    const ask = async (broker: BrokerId) => {
      try {
        if (broker === brokerId) return await this.#probe(id);
        return await HAS_ID.ask(calls, broker, id, { timeoutMs: PROBE_TIMEOUT_MS });
      } catch (error) {
        throw refusal(
          `every broker must run and reach the new store, and broker ${broker} does not: ` +
            CodedError.from(error).message,
        );
      }
    };
    const all = [...brokers.keys()].toSorted((a, b) => a - b);
    const answers = await Promise.all(all.map(ask));
    const having = all.filter((_, at) => answers[at]?.hasId === true);
    return { having, lacking: all.filter((broker) => !having.includes(broker)) };
  }

  async #plan(image: MetadataImage): Promise<readonly PlannedPartition[]> {
    const deleted = [...image.deletedTopics.values()].toSorted(
      (a, b) => a.deletion.deletedMs - b.deletion.deletedMs,
    );
    const archived = [...topicsByName(image), ...deleted].filter(({ config }) =>
      isArchived(config),
    );
    const groups = archived.flatMap(({ partitions }) => partitions.map(({ group }) => group));
    const ask = async (broker: BrokerId) =>
      [broker, await this.#options.askRanges(broker, groups)] as const;
    const answers = new Map(await Promise.all([...image.brokers.keys()].map(ask)));
    return archived.flatMap((of) =>
      of.partitions.map(({ partition, group, replicas }) => {
        const topic = shownTopicName(of);
        const ranges = replicas.flatMap(({ brokerId }) => answers.get(brokerId)?.get(group) ?? []);
        if (ranges.length > 0)
          return { of, remains: { topic, partition, ...survivingOffsets(ranges) } };
        throw new CodedError(
          "LEADER_NOT_AVAILABLE",
          `no replica of ${topic}/${partition} is running`,
        );
      }),
    );
  }

  /** Refuses a store that still has records: one that has lost only its id, or has returned. */
  async #checkGone(
    image: MetadataImage,
    lost: StoreIdentity,
    losing: readonly PlannedPartition[],
  ): Promise<void> {
    const { store, upkeep } = this.#bucket;
    if (await this.#bucket.hasId(lost.clusterId, undefined)) {
      throw refusal(`${store.url} was replaced before. Configure its successor, or an empty store`);
    }
    const owners = [lost, ...(image.archive?.earlier ?? [])];
    const check = async ({ of, remains }: PlannedPartition) => {
      const { topic, partition, startOffset, firstKeptOffset } = remains;
      const { topicId, archiveGeneration: generation = 0 } = of;
      const stored = new StoredPartition(store, { topicId, partition, generation });
      for (const { clusterId } of owners) {
        const [object] = await stored.page(
          partitionFolder(clusterId, stored.place),
          startOffset,
          1,
        );
        if (object === undefined || object.firstOffset >= firstKeptOffset) continue;
        throw refusal(
          `${store.url} still has records of ${topic}/${partition} that no disk has. To keep them, ` +
            `create the object ${idName(lost.clusterId, lost.storeId)} with the text ${lost.clusterId} and ` +
            "no line break. To give them up, configure an empty store",
        );
      }
    };
    const sample = losing.slice(0, SAMPLED_PARTITIONS);
    await Promise.all(sample.map((one) => upkeep.run(() => check(one))));
  }

  /** A store that seems lost may only be unmounted, and the replacement cannot be undone. */
  async #checkProtection(losing: readonly PlannedPartition[]): Promise<void> {
    const sources = { metadata: this.#local.view, controller: this.#options.controller };
    const existing = losing.filter(({ of }) => of.deletion === undefined);
    const refused = "its records in the old store cannot be given up";
    for (const topic of new Set(existing.map(({ of }) => of.name))) {
      await checkUnprotected(sources, topic, refused, { timeoutMs: SUBMIT_TIMEOUT_MS });
    }
  }

  async #commit(image: MetadataImage, { storeId: lostStoreId }: StoreIdentity): Promise<void> {
    const { clusterId, store, options } = this.#bucket;
    // The id is random, so that what an abandoned attempt wrote never identifies a store.
    const storeId = randomUuid(options.random);
    await this.#bucket.writeId(storeId);
    const { lacking } = await this.#probeAll(image, { clusterId, storeId });
    if (lacking.length > 0) {
      await store.delete(idName(clusterId, storeId));
      throw refusal(
        `broker ${lacking.join(", ")} does not see what broker ${this.#local.brokerId} writes to ` +
          `${store.url}. Give all brokers the same bucket, or mount the shared directory`,
      );
    }
    await this.#options.controller.submit(
      { type: "replace-store", storeId, ...(lostStoreId !== undefined && { lostStoreId }) },
      { timeoutMs: SUBMIT_TIMEOUT_MS },
    );
    options.logger.warn({ url: store.url }, "the lost object store was replaced");
  }
}

function refusal(reason: string): CodedError {
  return new CodedError("INVALID_REQUEST", `the store cannot be replaced: ${reason}`);
}

function refuseStoreFailure(error: unknown): never {
  throw error instanceof StoreFailure ? refusal(error.message) : error;
}
