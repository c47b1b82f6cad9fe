import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, firstWhere } from "@stratalog/base";
import { isNameSegment } from "../ports/object-names.ts";
import { unlessAbsent } from "./absent.ts";

/** A smaller folder costs less to read than the sizes of one page of its objects. */
const KEPT_FROM_COUNT = 1_000;
/** About 50 MiB. The folder that was read last is kept even if it has more. */
const NAMES_MAX = 400_000;
const KEPT_MS_MAX = 60_000;
/** The coarsest modification times, those of FAT, advance in steps of this size. */
const STAMP_STEP_MS = 2_000;

interface Reading {
  /** The folder's identity and times before it was read. */
  readonly stamp: string;
  /** When this stamp was first seen, and when the reading began, by the monotonic clock. */
  readonly stampSeenMs: number;
  readonly startMs: number;
  readonly names: readonly string[];
}

/**
 * Keeps the sorted names of large folders while they are unchanged, so that a listing in pages does
 * not read the whole folder for each page. Other machines write to the folders too.
 */
export class FolderNames {
  readonly #clock: Clock;
  /** By path, oldest first. */
  readonly #readings = new Map<string, Reading>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The names in a folder from `first` on, as `readNames` gives them. */
  async *from(path: string, first: string): AsyncGenerator<string> {
    const stamp = await stampOf(path);
    const known = this.#readings.get(path);
    const isSame = known !== undefined && known.stamp === stamp;
    let last: string | undefined;
    // A change just after a reading may leave the stamp as it was, unless that was old by then.
    if (isSame && known.startMs - known.stampSeenMs >= STAMP_STEP_MS) {
      for (last of namesFrom(known.names, first)) yield last;
      // Some mounted stores have no times for folders, so only a new reading may end a listing.
    }
    const startMs = this.#clock.monotonicMs();
    const names = await readNames(path);
    this.#readings.delete(path);
    if (names.length >= KEPT_FROM_COUNT) {
      const stampSeenMs = isSame ? known.stampSeenMs : startMs;
      this.#readings.set(path, { stamp, stampSeenMs, startMs, names });
      this.prune();
    }
    for (const name of namesFrom(names, last ?? first)) if (name !== last) yield name;
  }

  /** Forgets the readings that are too old or too many. */
  prune(): void {
    let count = [...this.#readings.values()].reduce((sum, { names }) => sum + names.length, 0);
    for (const [path, { startMs, names }] of this.#readings) {
      const isOld = this.#clock.monotonicMs() - startMs > KEPT_MS_MAX;
      if (!isOld && (count <= NAMES_MAX || this.#readings.size === 1)) continue;
      this.#readings.delete(path);
      count -= names.length;
    }
  }
}

/** Like `FolderNames.from`, for a single listing. */
export async function* readNamesFrom(path: string, first: string): AsyncGenerator<string> {
  yield* namesFrom(await readNames(path), first);
}

/** Sorted. Names of folders end in a slash, so that they sort as the names inside them do. */
async function readNames(path: string): Promise<string[]> {
  const names: string[] = [];
  for (const entry of (await unlessAbsent(readdir(path, { withFileTypes: true }))) ?? []) {
    const { name } = entry;
    if (!isNameSegment(name)) continue;
    const target = entry.isSymbolicLink() ? await unlessAbsent(stat(join(path, name))) : entry;
    names.push(target?.isDirectory() === true ? `${name}/` : name);
  }
  return names.toSorted();
}

function* namesFrom(names: readonly string[], first: string): Generator<string> {
  const start = firstWhere(0, names.length, (at) => (names[at] as string) >= first);
  for (let at = start; at < names.length; at++) yield names[at] as string;
}

async function stampOf(path: string): Promise<string> {
  const stats = await unlessAbsent(stat(path, { bigint: true }));
  return stats === undefined ? "" : `${stats.ino} ${stats.mtimeNs} ${stats.ctimeNs}`;
}
