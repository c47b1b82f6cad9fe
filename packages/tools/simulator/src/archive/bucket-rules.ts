import { type ArchiveState, obsoleteEndOf, topicFolder } from "@stratalog/archive";
import { must } from "../raft/violation.ts";
import type { ArchiveWorld } from "./archive-world.ts";
import { TOPIC_ID } from "./archived-topic.ts";
import type { StoreWatcher } from "./sim-store.ts";

const OBJECT_NAME = /^(.*\/)([0-9a-f]{14})-([0-9a-f]{14})-[^/]*$/;

interface Range {
  readonly folder: string;
  readonly firstOffset: number;
  readonly endOffset: number;
}

/** Compares the names in the store with the committed state, without the archive's own listings. */
export class BucketRules implements StoreWatcher {
  /** Counts puts and deletions. */
  changeCount = 0;
  readonly #world: ArchiveWorld;
  readonly #ranges = new Map<string, Range>();
  #checked: ArchiveState | undefined;

  constructor(world: ArchiveWorld) {
    this.#world = world;
  }

  onPut(name: string): void {
    const { kernel, coverage, history } = this.#world;
    this.changeCount++;
    const [, folder, end = "", first = ""] = OBJECT_NAME.exec(name) ?? [];
    const [firstOffset, endOffset] = [Number.parseInt(first, 16), Number.parseInt(end, 16)];
    kernel.note(`put ${folder === undefined ? name : `${folder}${firstOffset}-${endOffset}`}`);
    if (folder === undefined) return;
    const overlaps = (one: Range): boolean =>
      one.folder === folder && one.firstOffset < endOffset && firstOffset < one.endOffset;
    coverage.add("object");
    if ([...this.#ranges.values()].some(overlaps)) coverage.add("object doubled");
    if (endOffset <= history.startOffset) coverage.add("object below the start");
    this.#ranges.set(name, { folder, firstOffset, endOffset });
  }

  onDeleted(name: string): void {
    const { kernel, coverage, topic } = this.#world;
    const range = this.#ranges.get(name);
    kernel.note(
      `deleted ${range ? `${range.folder}${range.firstOffset}-${range.endOffset}` : name}`,
    );
    this.changeCount++;
    this.#ranges.delete(name);
    this.#checked = undefined;
    const isOwn = name.startsWith(`${topic.clusterId}/`);
    coverage.add(isOwn ? "object deleted" : "object deleted under an earlier id");
  }

  /** Every offset from the start to the archive's end is in the store. For every step. */
  check(): void {
    const { history, topic } = this.#world;
    const state = history.archive;
    if (state === this.#checked) return;
    this.#checked = state;
    // Turning an archive off gives its records up, before any command says so.
    if (state?.isOn !== true || state.turn < topic.place.generation) return;
    const { base, homes, startOffset, turn: generation } = state;
    if (base !== undefined) this.#checkCovered(baseFolder(state), startOffset, base.endOffset);
    for (const [at, { clusterId, fromOffset }] of homes.entries()) {
      const endOffset = homes[at + 1]?.fromOffset ?? state.endOffset;
      this.#checkCovered(
        folderOf(clusterId, generation),
        Math.max(fromOffset, obsoleteEndOf(state)),
        endOffset,
      );
    }
  }

  /** An object that the cluster may delete and no longer needs. */
  leftover(): string | undefined {
    const { history, topic, store } = this.#world;
    const state = history.archive;
    if (state === undefined) return undefined;
    const marks = `${folderOf(topic.clusterId, state.turn)}mark-`;
    const names = store.truth.names();
    const lastMark = names.findLast((name) => name.startsWith(marks));
    return names.find((name) => {
      const [clusterId = "", second] = name.split("/");
      if (second !== TOPIC_ID || !topic.mayDeleteUnder(clusterId)) return false;
      // Where the objects of its earlier generations lay, a partition forgets when it begins the
      // next.
      if (!state.homes.some((home) => home.clusterId === clusterId)) return false;
      const folder = folderOf(clusterId, state.turn);
      if (!state.isOn || !name.startsWith(folder)) return true;
      const range = this.#ranges.get(name);
      if (range === undefined) return name !== lastMark;
      if (range.folder === folder) return range.endOffset <= obsoleteEndOf(state);
      return range.folder !== baseFolder(state) || obsoleteEndOf(state) === state.startOffset;
    });
  }

  #checkCovered(folder: string, fromOffset: number, endOffset: number): void {
    const ranges = [...this.#ranges.values()]
      .filter((range) => range.folder === folder && range.endOffset <= endOffset)
      .toSorted((a, b) => a.firstOffset - b.firstOffset);
    let offset = fromOffset;
    for (const range of ranges) {
      if (range.firstOffset <= offset) offset = Math.max(offset, range.endOffset);
    }
    must(offset >= endOffset, `archived offsets are in the store: ${folder} lacks ${offset}`);
  }
}

function folderOf(clusterId: string, generation: number): string {
  return `${topicFolder(clusterId, TOPIC_ID)}0${generation === 0 ? "" : `.${generation}`}/`;
}

function baseFolder({ base, turn: generation }: ArchiveState): string {
  if (base === undefined) return "";
  const id = [base.term, base.attempt].map((count) => count.toString(16).padStart(8, "0"));
  return `${folderOf(base.clusterId, generation)}whole/${id.join("-")}/`;
}
