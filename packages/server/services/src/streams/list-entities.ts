import { CodedError, encodeUtf8, present, SUBCODE } from "@stratalog/base";
import type { KeyListRequest, ListedKey, ListingPosition } from "@stratalog/key-index";
import { murmur2 } from "@stratalog/record-batch";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { PartitionFinder } from "../topics/partition-finder.ts";
import { refuseListing } from "./index-refusals.ts";

/** Where a listing goes on. It takes the partitions one after the other. */
interface ListingPlace {
  /** A hash of the ids of the cluster and the topic, because offsets mean nothing in another. */
  readonly originHash: number;
  readonly partition: number;
  /** Undefined at the start of the partition. */
  readonly from?: ListingPosition | undefined;
}

/** A request for one page of a topic's entities. */
export interface EntityListing extends Omit<KeyListRequest, "from"> {
  readonly topic: string;
  readonly cursor: ListingPlace | undefined;
}

/** Entities of one partition. `next` is undefined after the last partition's last page. */
export interface EntityPage {
  readonly partition: number;
  readonly entities: readonly ListedKey[];
  readonly next: ListingPlace | undefined;
}

/** Lists a page on the leader of the cursor's partition. Rejects with a CodedError. */
export async function listEntities(
  deps: { readonly finder: PartitionFinder; readonly access: Access; readonly quotas: Quotas },
  { topic: name, cursor, ...request }: EntityListing,
  principal: Principal,
): Promise<EntityPage> {
  const { finder, access, quotas } = deps;
  const topic = finder.topic(name, "fetch", principal);
  const refusal = refuseListing(topic);
  if (refusal !== undefined) throw refusal;
  finder.checkRestored(name);
  const originHash = murmur2(encodeUtf8(`${finder.clusterId}/${topic.topicId}`)) >>> 0;
  if (cursor !== undefined && cursor.originHash !== originHash) throw foreignCursor(name);
  const { partition = 0, from } = cursor ?? {};
  const { keys } = finder.findParts({ topic: name, partition }, "fetch", principal);
  const page = await present(keys, "the index of a partition").list({ ...request, from });
  // The right may have been taken away during the read.
  access.demand(principal, "fetch", name);
  // What was read counts, because a rare prefix makes much work for a small response.
  quotas.charge(principal, "fetch", page.readBytes);
  const nextPartition = page.next === undefined ? partition + 1 : partition;
  const next = { originHash, partition: nextPartition, from: page.next };
  const hasNext = nextPartition < topic.partitions.length;
  return { partition, entities: page.keys, next: hasNext ? next : undefined };
}

function foreignCursor(topic: string): CodedError {
  return new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `the cursor belongs to another topic or cluster, or is from before ${topic} was restored ` +
      "or created again: start without the cursor",
    { details: { topic, subcode: SUBCODE.cursorOfOtherTopic } },
  );
}
