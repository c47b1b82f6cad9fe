import { encodeUtf8, Semaphore } from "@stratalog/base";
import type { GroupCheckpoint } from "../../core/checkpoint-format.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import { INITIAL_HARD_STATE } from "../../core/hard-state.ts";
import { putGroup } from "../wal/checkpoint-store.ts";
import { groupDirectory } from "./group-entry.ts";
import type { LogStoreSettings } from "../store-options.ts";
import type { WalWriter } from "../wal/wal-writer.ts";

/** Directories that are made at once. A write of the WAL may queue behind one call of each. */
const CONCURRENCY = 32;

interface Request {
  readonly descriptor: GroupDescriptor;
  readonly created: PromiseWithResolvers<GroupCheckpoint>;
}

/**
 * Creates groups durably: their directories, then their first checkpoints. Concurrent requests
 * share one sync of each, so that a topic of a hundred partitions costs little more than one.
 */
export class GroupCreator {
  readonly #settings: LogStoreSettings;
  readonly #wal: WalWriter;
  #waiting: Request[] = [];
  #isRunning = false;

  constructor(settings: LogStoreSettings, wal: WalWriter) {
    this.#settings = settings;
    this.#wal = wal;
  }

  /** Resolves with the group's first checkpoint once it is durable. */
  create(descriptor: GroupDescriptor): Promise<GroupCheckpoint> {
    const created = Promise.withResolvers<GroupCheckpoint>();
    this.#waiting.push({ descriptor, created });
    if (!this.#isRunning) {
      this.#isRunning = true;
      // Callers get the failures; the loop itself does not fail.
      void this.#run();
    }
    return created.promise;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const requests = this.#waiting;
      this.#waiting = [];
      try {
        const checkpoints = await this.#createAll(requests);
        for (const [at, { created }] of requests.entries()) {
          created.resolve(checkpoints[at] as GroupCheckpoint);
        }
      } catch (error) {
        for (const { created } of requests) created.reject(error);
      }
    }
    this.#isRunning = false;
  }

  async #createAll(requests: readonly Request[]): Promise<readonly GroupCheckpoint[]> {
    const { fileSystem, directory, keyValue } = this.#settings;
    const semaphore = new Semaphore(CONCURRENCY);
    const make = ({ descriptor }: Request): Promise<void> =>
      semaphore.run(() => makeGroupDirectory(this.#settings, descriptor));
    // A failure is reported only when no work is left that a second attempt could meet.
    for (const made of await Promise.allSettled(requests.map(make))) {
      if (made.status === "rejected") throw made.reason;
    }
    await fileSystem.syncDirectory(`${directory}/groups`);
    // A checkpoint covers all batches up to its own. Earlier batches may hold records of a removed
    // replica of the same group, which recovery must not apply to this one.
    const batch = this.#wal.currentBatch.batch - 1;
    const checkpoints = requests.map(({ descriptor }) => firstCheckpoint(descriptor, batch));
    await keyValue.write(checkpoints.map(putGroup), { sync: true });
    return checkpoints;
  }
}

/**
 * Creates a group's directory; the caller syncs the parent. `group.json` only informs operators, so
 * it is not synced.
 */
export async function makeGroupDirectory(
  settings: LogStoreSettings,
  descriptor: GroupDescriptor,
): Promise<void> {
  const { fileSystem } = settings;
  const directory = groupDirectory(settings, descriptor);
  // The directory exists when an earlier attempt failed. It is created again, because a name
  // whose sync has failed would not be written by the next sync.
  if (await fileSystem.exists(directory)) await fileSystem.removeDirectory(directory);
  await fileSystem.makeDirectory(directory);
  const file = await fileSystem.open(`${directory}/group.json`, "create");
  try {
    await file.write([encodeUtf8(`${JSON.stringify(descriptor, undefined, 2)}\n`)], 0);
  } finally {
    await file.close();
  }
}

/** The checkpoint of an empty log. */
export function firstCheckpoint(descriptor: GroupDescriptor, batch: number): GroupCheckpoint {
  return {
    descriptor,
    batch,
    firstIndex: 1,
    firstOffset: 0,
    lastIndex: 0,
    nextOffset: 0,
    logStartOffset: 0,
    droppableIndex: 0,
    termBefore: 0,
    termRuns: [],
    configIndexes: [],
    hardState: INITIAL_HARD_STATE,
  };
}
