import { type Clock, messageOf } from "@stratalog/base";
import { type MetadataImage, storedTopics } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { metadataBackups, readableMetadata } from "./stored-metadata.ts";

const RETRY_MS = 1_000;
const RECHECK_MS = 5_000;
/** A bucket may be shared with any number of unrelated objects. */
const FOLDERS_MAX = 1_000;

interface BackupSearchOptions {
  readonly store: ObjectStore;
  /** The clusters that the operator knows about. */
  readonly ignoredClusters: readonly string[];
  readonly clock: Clock;
}

/**
 * Searches the store for the backups of other clusters, before a new cluster forms. Brokers that
 * have lost all their disks look like new ones, and such a backup is the only sign of the loss.
 */
export class BackupSearch {
  readonly #options: BackupSearchOptions;
  #obstacle: string | undefined;
  #dueMs = -Infinity;

  constructor(options: BackupSearchOptions) {
    this.#options = options;
    this.#obstacle = `the broker searches the store ${options.store.url} for the backup of an earlier cluster`;
  }

  /** Why no cluster may form, as of the last search. Begins the next search if that is due. */
  obstacle(): string | undefined {
    if (this.#obstacle !== undefined && this.#options.clock.monotonicMs() >= this.#dueMs) {
      this.#dueMs = Infinity;
      void this.#search();
    }
    return this.#obstacle;
  }

  async #search(): Promise<void> {
    const { store, clock } = this.#options;
    try {
      const ids = await this.#otherClusters();
      this.#obstacle = ids.length === 0 ? undefined : foundText(store.url, ids);
      this.#dueMs = clock.monotonicMs() + RECHECK_MS;
    } catch (error) {
      this.#obstacle =
        `the store ${store.url} cannot be searched for the backup of an earlier cluster, so no ` +
        `new cluster forms. Fix the store or the settings remote.storage.*: ${messageOf(error)}`;
      this.#dueMs = clock.monotonicMs() + RETRY_MS;
    }
  }

  async #otherClusters(): Promise<readonly string[]> {
    const { store, ignoredClusters } = this.#options;
    const ids: string[] = [];
    for (const [id, backups] of await metadataBackups(store, FOLDERS_MAX)) {
      if (ignoredClusters.includes(id)) continue;
      // A backup that cannot be read may still hold lost data.
      const image = await readableMetadata(store, backups);
      if (image === undefined || hasTopics(image)) ids.push(id);
    }
    return ids;
  }
}

function foundText(url: string, ids: readonly string[]): string {
  return (
    `the store ${url} has the backup of another cluster (${ids.join(", ")}), so no new cluster ` +
    "forms. If these brokers have lost their disks, stop them, and mount the disks again or run " +
    "`strata cluster restore`. To start an empty cluster, give it another store, or set " +
    `remote.storage.ignored.clusters=${ids.join(",")}`
  );
}

function hasTopics(image: MetadataImage): boolean {
  return storedTopics(image).some(({ kind }) => kind === "clients");
}
