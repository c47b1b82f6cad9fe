import {
  CodedError,
  idWindowError,
  present,
  protectionRefusal,
  refusalError,
} from "@stratalog/base";
import { placeOf } from "../core/options/option-kind.ts";
import { fromPublicOffset, toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import { askLeaders, type FoundOffset, type LeaderQuery } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, offsetSpecOf } from "../connection/list-offsets.ts";
import { whileLeading } from "../connection/while-leading.ts";
import type { TakenChange } from "./admin-call.ts";
import type { DeleteRecordsOptions, PartitionOffset, TopicDescription } from "./admin-types.ts";
import { allPartitions } from "./all-partitions.ts";
import { warnUnlessAllowed } from "./own-permissions.ts";
import { askForTopic } from "./topic-changes.ts";
import { settingOf } from "./existing-settings.ts";

const END = placeOf(["latest"], ["offset", "timestamp"]);
/** A leader spends up to half of an attempt's timeout on backing up the records. */
const ANSWER_MS = 15_000;

/** Deletes a partition's records below the offset `before`; "latest" deletes all of them. */
interface Deletion extends LeaderQuery {
  readonly before: number | "latest";
}

/** The first offset that is left in a partition. */
interface LogStart {
  readonly partition: number;
  readonly offset: number;
}

/** Deletes records at the partitions' leaders. */
export async function deleteRecords(
  cluster: Cluster,
  topic: string,
  { options, signal, isDryRun }: TakenChange<DeleteRecordsOptions>,
): Promise<readonly PartitionOffset[]> {
  const { before, partition: only } = options;
  if (!END.accepts(before)) {
    throw new CodedError("INVALID_REQUEST", `before must be ${END.allowed}`);
  }
  const named = options.partitions ?? (only === undefined ? undefined : [only]);
  if (named !== undefined) await cluster.topic(topic, signal);
  const partitions = named ?? (await allPartitions(cluster, topic, signal));
  const deletions = await deletionsOf(cluster, { topic, partitions }, options);
  const left = isDryRun
    ? await planDeletions(cluster, topic, deletions, signal)
    : await askToDelete(cluster, deletions, signal);
  return left.map(({ partition, offset }) =>
    publicResult({ topic, partition, offset: toPublicOffset(offset) }),
  );
}

function askToDelete(
  cluster: Cluster,
  deletions: readonly Deletion[],
  signal: AbortSignal | undefined,
): Promise<readonly LogStart[]> {
  return askLeaders(cluster, deletions, {
    signal,
    ask: async (connection, group, limits) => {
      const request = {
        deletions: group.map(({ before: end, ...place }) => {
          return end === "latest" ? { ...place, latest: {} } : { ...place, offset: end };
        }),
      };
      const timeoutMs = Math.max(limits.timeoutMs, Math.min(ANSWER_MS, limits.totalMs));
      const send = (ended: AbortSignal) => {
        const patient = { ...limits, timeoutMs, signal: ended };
        return connection.call("AdminService", "deleteRecords", request, patient);
      };
      const slow = { leader: connection, partitions: group, signal, send };
      return (await whileLeading(cluster, slow)).answers;
    },
  });
}

/** Where the partitions would start after the deletions. It only reads. */
async function planDeletions(
  cluster: Cluster,
  topic: string,
  deletions: readonly Deletion[],
  signal: AbortSignal | undefined,
): Promise<readonly LogStart[]> {
  await warnUnlessAllowed(cluster, [{ operation: "deleteRecords", name: topic }], signal);
  const described = await askForTopic(cluster, topic, signal);
  if (settingOf(described, "deletion.protection") === "true") {
    throw refusalError(protectionRefusal(topic, "its records cannot be deleted"));
  }
  refuseCompacted(described);
  const ask = (at: "earliest" | "latest"): Promise<readonly FoundOffset[]> => {
    const queries = deletions.map(({ partition }) => ({ topic, partition, at }));
    return listOffsets(cluster, queries, signal);
  };
  const starts = await ask("earliest");
  const ends = await ask("latest");
  return deletions.map(({ partition, before }, index) => {
    const start = present(starts[index], "the partition's start").offset;
    const end = present(ends[index], "the partition's end").offset;
    const offset = before === "latest" ? end : before;
    const firstNeededOffset = ends[index]?.index?.firstNeededOffset ?? end;
    if (offset > firstNeededOffset && offset <= end)
      throw idWindowError(topic, { offset, firstNeededOffset });
    if (offset <= end) return { partition, offset: Math.max(start, offset) };
    const message = `offset ${offset} is beyond the end of ${topic}/${partition}, which is ${end}`;
    throw new CodedError("OFFSET_OUT_OF_RANGE", message, { details: { topic, partition } });
  });
}

/** Brokers delete by offset only where `cleanup.policy` has "delete", or during an import. */
function refuseCompacted({ name, config }: TopicDescription): void {
  const valueOf = (setting: string): string | undefined =>
    config.find((each) => each.name === setting)?.value;
  if ((valueOf("cleanup.policy") ?? "delete").includes("delete") || valueOf("import.source"))
    return;
  throw new CodedError(
    "INVALID_REQUEST",
    `topic ${name} keeps the last record of each key; set cleanup.policy=compact,delete to ` +
      "delete records by offset",
  );
}

async function deletionsOf(
  cluster: Cluster,
  { topic, partitions }: { readonly topic: string; readonly partitions: readonly number[] },
  { before, signal }: DeleteRecordsOptions,
): Promise<readonly Deletion[]> {
  if (typeof before === "object" && "timestamp" in before) {
    const at = offsetSpecOf(before);
    const queries = partitions.map((partition) => ({ topic, partition, at }));
    const found = await listOffsets(cluster, queries, signal);
    return found.map(({ partition, offset }) => ({ topic, partition, before: offset }));
  }
  const end = before === "latest" ? before : fromPublicOffset(before.offset);
  return partitions.map((partition) => ({ topic, partition, before: end }));
}
