import { CodedError, present } from "@stratalog/base";
import { isArchived, type TopicImage, topicsByName } from "@stratalog/metadata";
import type { PartitionStatus, VerifiedStep, VerifyRequest } from "@stratalog/partition";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { Health, OwnStore } from "../ports/health.ts";
import type { ReplicaLookup } from "../ports/replica-lookup.ts";
import type { StoreReplacement, StoreReplacements } from "../ports/store-replacements.ts";
import {
  existingTopic,
  type PartitionFinder,
  type PartitionName,
} from "../topics/partition-finder.ts";
import { checkCurrent, checkFormed } from "./metadata-wait.ts";

/** An archived topic, with the partitions that this broker leads. */
interface ArchivedTopicView {
  readonly name: string;
  readonly partitionCount: number;
  readonly led: readonly { readonly partition: number; readonly status: PartitionStatus }[];
}

export interface ArchiveServiceOptions {
  readonly access: Access;
  readonly finder: PartitionFinder;
  readonly metadata: ClusterMetadata;
  readonly replicas: Pick<ReplicaLookup, "lookup">;
  readonly stores: StoreReplacements;
  readonly health: Pick<Health, "ownStore">;
}

/** Shows and checks the archive. Brokers do the checking, since clients have no keys to the store. */
export class ArchiveService {
  readonly #options: ArchiveServiceOptions;

  constructor(options: ArchiveServiceOptions) {
    this.#options = options;
  }

  /** This broker's store, and one topic or all. Throws a CodedError. */
  describe(
    topic: string | undefined,
    { principal }: Pick<Call, "principal">,
  ): { readonly store: OwnStore | undefined; readonly topics: readonly ArchivedTopicView[] } {
    const { access, metadata, health } = this.#options;
    access.demand(principal, "describeCluster");
    checkFormed(metadata);
    const named =
      topic === undefined ? topicsByName(metadata.image) : [existingTopic(metadata, topic)];
    const topics = named.filter(({ config }) => isArchived(config)).map((one) => this.#viewOf(one));
    return { store: health.ownStore(), topics };
  }

  /** One bounded step of a check, on the partition's leader. Rejects with a CodedError. */
  async verify(
    request: PartitionName & Omit<VerifyRequest, "signal">,
    { principal, signal }: Pick<Call, "principal" | "signal">,
  ): Promise<VerifiedStep> {
    const { finder } = this.#options;
    const { topic, fromOffset, isDeep } = request;
    const { replica, archive } = finder.findParts(request, "verifyArchive", principal);
    if (!isArchived(finder.settingsOf(topic))) {
      const message = `topic ${topic} has no archive; remote.storage.enable=true gives it one`;
      throw new CodedError("INVALID_REQUEST", message, { details: { topic } });
    }
    // Only a leader answers this, and only once it has applied its log.
    await replica.listOffset("latest");
    return await present(archive, "the archive's part").verify({ fromOffset, isDeep, signal });
  }

  /** Gives up a lost store, and continues with the configured one. Rejects with a CodedError. */
  async replace(
    change: { readonly isDryRun: boolean },
    { principal }: Pick<Call, "principal">,
  ): Promise<StoreReplacement> {
    const { access, metadata, stores } = this.#options;
    access.demand(principal, "manageCluster", "replace the archive");
    checkCurrent(metadata);
    return await stores.replaceStore(change);
  }

  #viewOf({ name, partitions }: TopicImage): ArchivedTopicView {
    const led = partitions.flatMap(({ partition }) => {
      const place = this.#options.replicas.lookup(name, partition);
      const status = place.kind === "local" ? place.replica.describe() : undefined;
      return status?.isLeader === true && status.archive !== undefined ? { partition, status } : [];
    });
    return { name, partitionCount: partitions.length, led };
  }
}
