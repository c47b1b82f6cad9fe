import { encodeUtf8, makeRoom } from "@stratalog/base";
import { groupsIn } from "./offset-notes.ts";

/** The names must fit into the metadata of an offset. Beyond this size the oldest are forgotten. */
const NAMES_BYTES_MAX = 3_000;
const KNOWN_LISTS_MAX = 100;

/** The groups of the transforms whose results reach a transform, directly or through others. */
export class GroupsInFront {
  /** The JSON of these groups and the transform's own, which each of its results passes on. */
  listText = "";
  readonly #ownGroup: string;
  readonly #names = new Set<string>();
  /** Nearly every record has a list that an earlier one had, and that is not parsed again. */
  readonly #knownLists = new Set<string>();

  constructor(ownGroup: string) {
    this.#ownGroup = ownGroup;
    this.#onChanged();
  }

  get names(): readonly string[] {
    return [...this.#names];
  }

  /** Takes the `listText` of another transform. */
  addList(text: string): void {
    if (this.#knownLists.has(text)) return;
    makeRoom(this.#knownLists, KNOWN_LISTS_MAX);
    this.#knownLists.add(text);
    this.add(groupsIn(text));
  }

  add(names: readonly string[]): void {
    const count = this.#names.size;
    for (const name of names) if (name !== this.#ownGroup) this.#names.add(name);
    if (this.#names.size > count) this.#onChanged();
  }

  /** Forgets a group that was deleted, until a record names it again. */
  delete(name: string): void {
    this.#names.delete(name);
    this.#knownLists.clear();
    this.#onChanged();
  }

  #onChanged(): void {
    for (const oldest of this.#names) {
      if (encodeUtf8(JSON.stringify(this.names)).length <= NAMES_BYTES_MAX) break;
      this.#names.delete(oldest);
    }
    this.listText = JSON.stringify([...this.#names, this.#ownGroup]);
  }
}
