import { type Backup, backupsFolder, RetriedTask } from "@stratalog/archive";
import { type Clock, CodedError, type Logger, type Random } from "@stratalog/base";
import type { MetadataImage } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { metadataBackups, readNewestMetadata } from "./stored-metadata.ts";

const SEARCH_MS = 3_600_000;
const RECHECK_MS = 15_000;
/** A bucket may be shared with any number of unrelated objects. */
const FOLDERS_MAX = 1_000;

interface OtherClustersOptions {
  readonly store: ObjectStore;
  readonly clusterId: string;
  /** The clusters that the operator knows about. */
  readonly ignoredClusters: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Warns of the backups of unrelated clusters in a broker's store. Brokers that have lost all their
 * disks form a new, empty cluster, and such a backup is the only sign of the loss.
 */
export class OtherClusters {
  readonly #options: OtherClustersOptions;
  readonly #task: RetriedTask;
  #found = new Set<string>();
  #searchAtMs = -Infinity;

  constructor(options: OtherClustersOptions) {
    this.#options = options;
    this.#task = new RetriedTask(options);
  }

  get warnings(): readonly string[] {
    return Array.from(this.#found, (id) => this.#warningOf(id));
  }

  /** For every second. Does nothing until the metadata says where this cluster comes from. */
  step(image: MetadataImage): void {
    if (image.archive === undefined) return;
    const { clock } = this.#options;
    this.#task.start(async () => {
      if (clock.monotonicMs() < this.#searchAtMs) await this.#forgetRemoved();
      else {
        await this.#search(image);
        this.#searchAtMs = clock.monotonicMs() + SEARCH_MS;
      }
      this.#task.pause(RECHECK_MS);
    });
  }

  async #search(own: MetadataImage): Promise<void> {
    const { store, clusterId, ignoredClusters, logger } = this.#options;
    const related = new Set([clusterId, ...earlierIdsOf(own)]);
    const found = new Set<string>();
    for (const [id, backups] of await metadataBackups(store, FOLDERS_MAX)) {
      if (related.has(id) || ignoredClusters.includes(id)) continue;
      const image = await readableImage(store, backups);
      if (image && (!hasTopics(image) || earlierIdsOf(image).some((one) => related.has(one))))
        continue;
      found.add(id);
    }
    for (const id of found) {
      if (!this.#found.has(id)) logger.warn({ otherCluster: id }, this.#warningOf(id));
    }
    this.#found = found;
  }

  async #forgetRemoved(): Promise<void> {
    for (const id of this.#found) {
      const left = await this.#options.store.list(backupsFolder(id), { limit: 1 });
      if (left.length === 0) this.#found.delete(id);
    }
  }

  #warningOf(id: string): string {
    return (
      `the store ${this.#options.store.url} has the backup of another cluster, ${id}. If these ` +
      "brokers have lost their disks, stop them and get the data back with `strata cluster " +
      "restore`. Otherwise add that id to the broker setting `remote.storage.ignored.clusters`"
    );
  }
}

/** Undefined if the backups are damaged or of a later release. They may still hold lost data. */
async function readableImage(
  store: ObjectStore,
  backups: readonly Backup[],
): Promise<MetadataImage | undefined> {
  try {
    return (await readNewestMetadata(store, backups)).intact?.image;
  } catch (error) {
    if (CodedError.is(error) && error.code === "UNSUPPORTED_VERSION") return undefined;
    throw error;
  }
}

/** The clusters that a cluster was restored or recovered from. */
function earlierIdsOf({ archive }: MetadataImage): readonly string[] {
  return archive?.earlier.map(({ clusterId }) => clusterId) ?? [];
}

function hasTopics({ topics }: MetadataImage): boolean {
  return [...topics.values()].some(({ kind }) => kind === "clients");
}
