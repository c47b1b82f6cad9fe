import { type Backup, holdsRecords, topicFolder } from "@stratalog/archive";
import { formatBytes } from "@stratalog/base";
import { isArchived } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { readNewestMetadata } from "@stratalog/replicas";

const NAMES_MAX = 3;
/** Enough to tell a full archive from an empty one, without listing millions of objects. */
const LISTINGS_MAX = 100;
const PAGE_OBJECTS = 1_000;

/** A cluster in the list of a store's clusters, with what an operator needs to choose one. */
export async function clusterLine(
  store: ObjectStore,
  id: string,
  backups: readonly Backup[],
): Promise<string> {
  // One cluster's unreadable backup must not hide the others.
  const { intact } = (await readNewestMetadata(store, backups).catch(() => undefined)) ?? {};
  const head = `  ${id}  metadata of ${timeOf(intact?.backup ?? backups.at(-1))}`;
  if (intact === undefined) return `${head}, which cannot be read`;
  const earlier = intact.image.archive?.earlier ?? [];
  const origin = earlier
    .slice(0, 1)
    .map((one) => `${one.isTakenOver ? "took over from" : "a rehearsal of"} ${one.clusterId}`);
  const topics = [...intact.image.topics.values()].filter(({ kind }) => kind === "clients");
  if (topics.length === 0) return [head, ...origin, "empty"].join(", ");
  const ids = [id, ...earlier.map(({ clusterId }) => clusterId)];
  const folders = topics
    .filter(({ config }) => isArchived(config))
    .flatMap(({ topicId }) => ids.map((each) => topicFolder(each, topicId)));
  const records = await recordsText(store, folders).catch(() => "records that cannot be listed");
  return [head, ...origin, topicsText(topics.map(({ name }) => name)), records].join(", ");
}

export function timeOf(backup: Backup | undefined): string {
  return new Date(backup?.takenMs ?? 0).toISOString();
}

function topicsText(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, NAMES_MAX);
  if (names.length > NAMES_MAX) shown.push("...");
  return `${names.length} ${names.length === 1 ? "topic" : "topics"} (${shown.join(", ")})`;
}

async function recordsText(store: ObjectStore, folders: readonly string[]): Promise<string> {
  let [sizeBytes, listingCount] = [0, 0];
  for (const folder of folders) {
    let after: string | undefined;
    do {
      if (listingCount++ === LISTINGS_MAX) return `at least ${formatBytes(sizeBytes)} of records`;
      const page = await store.list(folder, { limit: PAGE_OBJECTS, ...(after && { after }) });
      for (const object of page) if (holdsRecords(object.name)) sizeBytes += object.sizeBytes;
      after = page[PAGE_OBJECTS - 1]?.name;
    } while (after !== undefined);
  }
  return sizeBytes === 0 ? "no records" : `${formatBytes(sizeBytes)} of records`;
}
