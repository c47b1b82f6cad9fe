import { Semaphore } from "@stratalog/base";
import { groupDirectoryName, parseWalFileName } from "../../core/file-names.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";
import { QUARANTINE_SUFFIX } from "../wal/wal-files.ts";
import type { WalWriter } from "../wal/wal-writer.ts";
import { syncRemovals } from "./sync-removals.ts";

/** The places besides the segments of a running replica where a store may keep a group's records. */
export class Leftovers {
  readonly #store: OpenStoreDependencies;
  readonly #wal: WalWriter;
  readonly #purges = new Semaphore(1);
  /** The groups that were dropped since the last purge began. */
  #dropped = new Set<number>();
  #purging: ReadonlySet<number> = new Set();
  /** Until the first purge, the files of an earlier run may have records of any group. */
  #wasPurged = false;

  constructor(store: OpenStoreDependencies, wal: WalWriter) {
    this.#store = store;
    this.#wal = wal;
  }

  noteDrop(group: number): void {
    this.#dropped.add(group);
  }

  /** Whether the write-ahead log may have records of a group that is not here any more. */
  mayBeInWal(group: number): boolean {
    return !this.#wasPurged || this.#dropped.has(group) || this.#purging.has(group);
  }

  /**
   * Removes every byte that the write-ahead log has got so far, spare files included. Resolves with
   * false if recovery still needs one of those files, as it does on a full disk.
   */
  purgeWal(): Promise<boolean> {
    return this.#purges.run(async () => {
      this.#purging = this.#purging.union(this.#dropped);
      this.#dropped = new Set();
      const firstKept = await this.#wal.leaveFiles();
      await this.#store.checkpoint();
      const { fileSystem, directory } = this.#store.settings;
      const names = await fileSystem.list(`${directory}/wal`);
      if (names.some((name) => (parseWalFileName(name) ?? Infinity) < firstKept)) return false;
      await syncRemovals(this.#store, `${directory}/wal`);
      this.#purging = new Set();
      this.#wasPurged = true;
      return true;
    });
  }

  /**
   * The paths, within the data directory, that may have records of a group: its directories apart
   * from that of `running`, and files of the write-ahead log that recovery could not trust.
   */
  async pathsOf(group: number, running: GroupDescriptor | undefined): Promise<readonly string[]> {
    const { fileSystem, directory } = this.#store.settings;
    const own = running && groupDirectoryName(group, running.replicaEpoch);
    const inFolder = async (folder: string, isKept: (name: string) => boolean) => {
      const names = await fileSystem.list(`${directory}/${folder}`);
      await syncRemovals(this.#store, `${directory}/${folder}`);
      return names.filter(isKept).map((name) => `${folder}/${name}`);
    };
    return [
      ...(await inFolder("groups", (name) => name.startsWith(`${group}-`) && name !== own)),
      ...(await inFolder("wal", (name) => name.endsWith(QUARANTINE_SUFFIX))),
    ];
  }
}
