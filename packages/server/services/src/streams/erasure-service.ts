import { CodedError, SUBCODE } from "@stratalog/base";
import type { PartitionService } from "@stratalog/partition";
import { compressionTypeOf, decodeBatch, ERASE_HEADER } from "@stratalog/record-batch";
import type { Call } from "../call.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { Erasures, ErasureWaitView } from "../ports/erasures.ts";
import { existingPartition, type PartitionFinder } from "../topics/partition-finder.ts";
import { refuseErasure } from "./index-refusals.ts";

/** Marks of one partition. An empty id is not checked. */
interface ErasureQuery {
  readonly topic: string;
  readonly partition: number;
  readonly offsets: readonly number[];
  readonly topicId: string;
  readonly clusterId: string;
}

interface ErasureServiceOptions {
  readonly finder: PartitionFinder;
  readonly metadata: ClusterMetadata;
  readonly erasures: Erasures;
  readonly recoder: Pick<BatchRecoder, "recode">;
}

/** Confirms erasures. It refuses a record that is no mark, for which "erased" would be false. */
export class ErasureService {
  readonly #options: ErasureServiceOptions;

  constructor(options: ErasureServiceOptions) {
    this.#options = options;
  }

  /** What the marks still wait for. Only the leader answers. Rejects with a CodedError. */
  async waitsFor(
    query: ErasureQuery,
    { principal, timeoutMs }: Pick<Call, "principal" | "timeoutMs">,
  ): Promise<readonly ErasureWaitView[]> {
    const { finder, metadata, erasures } = this.#options;
    const topic = finder.topic(query.topic, "describeTopic", principal);
    const place = { topic: topic.name, partition: query.partition };
    const { group } = existingPartition(metadata, place);
    const replica = finder.find(place, "describeTopic", principal);
    const isOther = (given: string, own: unknown): boolean => given !== "" && given !== own;
    if (
      isOther(query.topicId, topic.topicId) ||
      isOther(query.clusterId, metadata.image.clusterId)
    ) {
      throw ofOtherOrigin(topic.name);
    }
    const refusal = refuseErasure(topic);
    if (refusal !== undefined) throw refusal;
    const { offset: endOffset } = await replica.listOffset("latest");
    for (const offset of query.offsets) {
      // A deleted record cannot be checked, so the caller's word counts that it was a mark.
      if (offset < replica.bounds.logStartOffset) continue;
      if (offset < endOffset && (await this.#isMark(replica, offset, timeoutMs))) continue;
      const message =
        `offset ${offset} of ${topic.name}/${place.partition} is no erasure mark: pass the result ` +
        "of a delete with erase: true. A delete without it erases nothing";
      throw new CodedError("INVALID_REQUEST", message, { details: { ...place, offset } });
    }
    return await erasures.waitsFor(group, Math.max(...query.offsets));
  }

  async #isMark(replica: PartitionService, offset: number, maxWaitMs: number): Promise<boolean> {
    const { batches } = await replica.fetch({ offset, maxBytes: 1, minBytes: 1, maxWaitMs });
    const [stored] = batches;
    if (stored === undefined) return false;
    const isPlain = compressionTypeOf(stored, 0) === "none";
    const batch = isPlain ? stored : await this.#options.recoder.recode(stored, Infinity);
    const record = [...decodeBatch(batch)].find((each) => each.offset === offset);
    if (record === undefined || record.key === null || record.value !== null) return false;
    return record.headers.some(({ key }) => key === ERASE_HEADER);
  }
}

function ofOtherOrigin(topic: string): CodedError {
  const message =
    `the erasure is from another cluster or topic, or from before ${topic} was restored or created ` +
    "again, so its offset may belong to another record: erase the entity again";
  return new CodedError("INVALID_REQUEST", message, {
    details: { topic, subcode: SUBCODE.otherOrigin },
  });
}
