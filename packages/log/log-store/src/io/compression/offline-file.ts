import { CodedError } from "@stratalog/base";
import type { BlockOwner } from "../../core/compression/block-format.ts";
import { FRAME_HEADER_BYTES, type Frame } from "../../core/frame.ts";
import { decodeFrameHeader } from "../../core/frame-codec.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import type { SegmentBounds } from "../../core/range-repair/entry-range.ts";
import { isHole, RunFinder } from "../../core/range-repair/run-finder.ts";
import {
  decodeSegmentHeader,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
} from "../../core/segment-format.ts";
import type { FileHandle } from "../../ports/file-system.ts";
import { type SalvagedBlocks, SalvageReader } from "../range-repair/salvage-reader.ts";
import { scanPastDamage } from "../range-repair/salvage-scan.ts";
import type { FoundTable } from "./read-blocks.ts";

const READ_BYTES = 1024 * 1024;

/** What a file's name and folder say about it, and what a checkpoint does if there is one. */
export interface OfflineName extends Pick<BlockOwner, "group" | "baseIndex"> {
  readonly path: string;
  readonly info?: SegmentBounds & { readonly storedBytes?: number | undefined };
}

/** Takes consecutive frames, and the plain position of the first. */
export type RunHandler = (frames: readonly Frame[], position: number) => Promise<void> | void;

/**
 * A segment's file outside an open store. It reads as the plain segment, however it is stored, and
 * gives what a running broker would save of it.
 */
export class OfflineFile {
  readonly header: SegmentHeader | "later" | undefined;
  readonly storedBytes: number;
  readonly plainBytes: number;
  /** Undefined for a plain file. */
  readonly blocks: FoundTable | undefined;
  readonly #name: OfflineName;
  readonly #reader: SalvageReader;

  private constructor(
    name: OfflineName,
    reader: SalvageReader,
    { header, storedBytes, blocks }: Pick<OfflineFile, "header" | "storedBytes" | "blocks">,
  ) {
    this.#name = name;
    this.#reader = reader;
    this.header = header;
    this.storedBytes = storedBytes;
    this.blocks = blocks;
    this.plainBytes = name.info?.sizeBytes ?? blocks?.table.plainBytes ?? storedBytes;
  }

  /** Reads a file's header, and the table of a compressed one. */
  static async open(
    handle: Pick<FileHandle, "readUncached" | "sizeBytes">,
    name: OfflineName,
  ): Promise<OfflineFile> {
    const { path, group, baseIndex, info } = name;
    const handles = { read: <T>(_: string, work: (file: typeof handle) => T) => work(handle) };
    // An operator who saves the last copy will wait for every bad sector.
    const readerOf = (compressed?: SalvagedBlocks) =>
      new SalvageReader({ handles, badPagesMax: Infinity }, { path, compressed });
    const plain = readerOf();
    const storedBytes = await handle.sizeBytes();
    const header = decodeSegmentHeader(await plain.readStored(0, SEGMENT_HEADER_BYTES));
    const asPlain = new OfflineFile(name, plain, { header, storedBytes, blocks: undefined });
    if (header === "later") return asPlain;
    const isPlain = info ? info.storedBytes === undefined : header && header.isCompressed !== true;
    if (isPlain === true) return asPlain;
    const reader = readerOf({
      owner: { group, baseIndex, baseOffset: (info ?? header)?.baseOffset ?? 0 },
      storedBytes: info?.storedBytes ?? storedBytes,
      plainBytes: info?.sizeBytes,
    });
    const blocks = await reader.table();
    // Without a checkpoint and a header, only its blocks show that a file is compressed.
    if ((info ?? header) === undefined && blocks.table.count === 0) return asPlain;
    return new OfflineFile(name, reader, { header, storedBytes, blocks });
  }

  /** Reads after the header. Lost bytes are zeros. */
  read(position: number, sizeBytes: number): Promise<Uint8Array> {
    return this.#reader.read(new Uint8Array(sizeBytes), position);
  }

  /**
   * Passes the intact frames in order, and leaves out the holes between them. It stops with "later"
   * where a later release has written the file.
   */
  async readFrames(take: RunHandler): Promise<"later" | undefined> {
    if (this.header === "later") return "later";
    try {
      await this.#readRuns(take);
      return undefined;
    } catch (error) {
      if (CodedError.is(error) && error.code === "UNSUPPORTED_VERSION") return "later";
      throw error;
    }
  }

  async #readRuns(take: RunHandler): Promise<void> {
    const bounds = this.#name.info ?? (await this.#widestBounds());
    const finder = new RunFinder(bounds, () => undefined);
    let next = { index: bounds.baseIndex, offset: bounds.baseOffset, at: SEGMENT_HEADER_BYTES };
    let frames: Frame[] = [];
    let start = next.at;
    const collect = (frame: Frame, at: number): void => {
      const { index, baseOffset, span, byteLength } = frame;
      if (at !== next.at || index !== next.index || baseOffset !== next.offset) return;
      if (frames.push(frame) === 1) start = at;
      next = { index: lastIndexOf(frame) + 1, offset: baseOffset + span, at: at + byteLength };
    };
    const lend = async <T>(sizeBytes: number, work: (block: Uint8Array) => Promise<T>) => {
      try {
        return await work(new Uint8Array(sizeBytes));
      } finally {
        if (frames.length > 0) await take(frames, start);
        frames = [];
      }
    };
    const { group } = this.#name;
    const scan = { reader: this.#reader, buffers: { lend }, group, finder, blockBytes: READ_BYTES };
    // The frames in front of the first damage are certainly in their place, so an intact file is
    // read only once. The others must wait until all runs are known.
    const whole = { position: SEGMENT_HEADER_BYTES, endPosition: bounds.sizeBytes };
    await scanPastDamage({ ...scan, ...whole }, (cursor, at) => {
      finder.add(cursor, at, -1);
      collect(cursor.toFrame(), at);
    });
    for (const part of finder.parts()) {
      const { fromIndex, fromOffset, position, endPosition } = part;
      if (isHole(part) || fromIndex < next.index || position < next.at) continue;
      next = { index: fromIndex, offset: fromOffset, at: position };
      await scanPastDamage({ ...scan, position, endPosition }, (cursor, at) => {
        collect(cursor.toFrame(), at);
      });
    }
  }

  /** Without a checkpoint, a segment may end at any entry. */
  async #widestBounds(): Promise<SegmentBounds> {
    const { group, baseIndex } = this.#name;
    const bytes = await this.read(SEGMENT_HEADER_BYTES, FRAME_HEADER_BYTES);
    const first = decodeFrameHeader(group, bytes, 0);
    const baseOffset = first.ok ? first.header.baseOffset : 0;
    return {
      baseIndex,
      baseOffset: typeof this.header === "object" ? this.header.baseOffset : baseOffset,
      lastIndex: Infinity,
      nextOffset: Infinity,
      sizeBytes: this.plainBytes,
    };
  }
}
