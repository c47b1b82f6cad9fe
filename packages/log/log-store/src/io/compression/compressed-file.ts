import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import type { BlockOwner } from "../../core/compression/block-format.ts";
import { BlockTable } from "../../core/compression/block-table.ts";
import { isUnreadable } from "../../ports/file-system.ts";
import { type SalvagedBlocks, SalvageReader } from "../range-repair/salvage-reader.ts";
import type { SegmentResources } from "../segments/segment-context.ts";
import { type ReadStored, readPlainBytes, readStoredTable } from "./read-blocks.ts";

/** The owner of a segment's blocks. */
export function blockOwnerOf(
  { group }: Pick<BlockOwner, "group">,
  { baseIndex, baseOffset }: Pick<SegmentInfo, "baseIndex" | "baseOffset">,
): BlockOwner {
  return { group, baseIndex, baseOffset };
}

/**
 * The file of a compressed segment. It keeps its table in the `IndexCache`, and no opened block, so
 * an erased record does not stay in memory.
 */
export class CompressedFile {
  readonly owner: BlockOwner;
  readonly storedBytes: number;
  readonly plainBytes: number | undefined;
  readonly #resources: SegmentResources;
  readonly #path: string;
  readonly #key: number;
  /** The read of the table that is under way, or a table that was too costly to be dropped. */
  #table: Promise<BlockTable> | undefined;
  #wasPartial = false;

  constructor(resources: SegmentResources, file: SalvagedBlocks & { readonly path: string }) {
    this.#resources = resources;
    this.#path = file.path;
    this.#key = resources.indexes.newKey();
    this.owner = file.owner;
    this.storedBytes = file.storedBytes;
    this.plainBytes = file.plainBytes;
  }

  table(): BlockTable | Promise<BlockTable> {
    const cached = this.#resources.indexes.recent.get(this.#key);
    return cached instanceof BlockTable ? cached : (this.#table ??= this.#loadTable());
  }

  /** As `readPlainBytes`. */
  async read(
    target: Uint8Array,
    position: number,
    method: "read" | "readUncached",
  ): Promise<number | undefined> {
    const { buffers } = this.#resources;
    let memory: Uint8Array | undefined;
    const read: ReadStored = (start, sizeBytes) => {
      memory = buffers.take(sizeBytes);
      return this.readStored(memory.subarray(0, sizeBytes), start, method);
    };
    const lostPosition = await readPlainBytes(read, await this.table(), target, position);
    if (memory !== undefined) buffers.giveBack(memory);
    return lostPosition;
  }

  /** Reads the file as it is. Returns the filled part of `target`, which is empty on a bad sector. */
  async readStored(
    target: Uint8Array,
    position: number,
    method: "read" | "readUncached" = "read",
  ): Promise<Uint8Array> {
    if (target.length === 0) return target;
    const count = await this.#resources.handles
      .read(this.#path, (file) => file[method](target, position))
      .catch((error: unknown) => {
        if (isUnreadable(error)) return 0;
        throw error;
      });
    return target.subarray(0, count);
  }

  close(): void {
    this.#resources.indexes.recent.delete(this.#key);
  }

  async #loadTable(): Promise<BlockTable> {
    const read: ReadStored = (position, sizeBytes) =>
      this.readStored(new Uint8Array(sizeBytes), position);
    let isKept = false;
    try {
      const stored = await readStoredTable(read, this.owner, this.storedBytes);
      if (stored !== undefined) {
        this.#resources.indexes.recent.set(this.#key, stored);
        return stored;
      }
      // The search takes no permit, because the read that waits for it may hold the last one.
      const { handles } = this.#resources;
      const reader = new SalvageReader({ handles }, { path: this.#path, compressed: this });
      const { table, state } = await reader.table();
      // A partial table is read once more, because the disk may have failed only for a moment.
      isKept = state === "rebuilt" || (state === "partial" && this.#wasPartial);
      this.#wasPartial = state === "partial";
      return table;
    } finally {
      if (!isKept) this.#table = undefined;
    }
  }
}
