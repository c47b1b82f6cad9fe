import type { Mutant } from "../mutant.ts";

/** A bug: its story, its file below packages/, what stands there, what the bug makes of it. */
type Row = readonly [id: string, file: string, find: string, replace: string];

const STORE = "log/log-store/src";

/** One-line bugs of storage engines, planted in record-batch, log-store and partition. */
const ROWS: readonly Row[] = [
  [
    "a batch is acknowledged before it is synced",
    `${STORE}/io/wal/wal-files.ts`,
    'this.#fileSystem.open(path, "exclusive", "synced")',
    'this.#fileSystem.open(path, "exclusive")',
  ],
  [
    "a new WAL file's name is not made durable",
    `${STORE}/io/wal/wal-files.ts`,
    "    await this.#fileSystem.syncDirectory(this.#directory);\n",
    "",
  ],
  [
    "segments are not synced before the checkpoint that trusts them",
    `${STORE}/io/segments/segment-set.ts`,
    "      await segment.sync();\n",
    "",
  ],
  [
    "what a full disk left of a flush stays, though it was replaced",
    `${STORE}/io/groups/group-writer.ts`,
    "      this.#hasLeftovers = true;\n",
    "",
  ],
  [
    "a reader that meets a file which is being cut calls it damaged",
    `${STORE}/io/groups/group-writer.ts`,
    "      if (cutsFiles) this.#state.filesChanged();\n",
    "",
  ],
  [
    "a segment's name is not made durable",
    `${STORE}/io/segments/segment-set.ts`,
    "    await this.#context.fileSystem.syncDirectory(this.#context.directory);\n",
    "",
  ],
  [
    "bypassed frames are acknowledged before their segment is synced",
    `${STORE}/io/groups/group-writer.ts`,
    "for (const each of unrecorded) await each.sync();",
    "",
  ],
  [
    "a bypass syncs only the newest of the segments that it records",
    `${STORE}/io/groups/group-writer.ts`,
    "for (const each of unrecorded) await each.sync();",
    "await segment.sync();",
  ],
  [
    "a bypass records a segment whose name is not durable",
    `${STORE}/io/groups/group-writer.ts`,
    "await this.#segments.syncDirectory();",
    "",
  ],
  [
    "bypassed frames join their segment before the WAL has their place",
    `${STORE}/io/groups/group-writer.ts`,
    " || this.#staged.batch > throughBatch",
    "",
  ],
  [
    "a bypass does not record a segment that was truncated",
    `${STORE}/io/groups/group-writer.ts`,
    "this.#recordedIndex = Math.min(this.#recordedIndex, shape.lastIndex);",
    "",
  ],
  [
    "a bypass records a log with a gap after retention",
    `${STORE}/io/groups/group-writer.ts`,
    "...this.#detached, ...this.#awaitingRemoval].every",
    "].every",
  ],
  [
    "a bypass overtakes a truncation",
    `${STORE}/core/group-state.ts`,
    'if (change.type === "truncate" || change.type === "reset") return undefined;',
    "",
  ],
  [
    "recovery does not read bypassed frames",
    `${STORE}/io/recovery/group-recovery.ts`,
    "await verifyPlaced(plan, segment, onDisk).catch(",
    "await Promise.resolve().catch(",
  ],
  [
    "recovery forgets the segments that a bypass recorded",
    `${STORE}/io/recovery/group-recovery.ts`,
    "segments.supersede(segmentInfos);",
    "",
  ],
  [
    "the parts of a small uncached write overwrite each other",
    `${STORE}/io/files/aligned-memory.ts`,
    "slab.set(part, filled);",
    "slab.set(part);",
  ],
  [
    "a small group commit counts as durable before it is written",
    `${STORE}/io/wal/wal-writer.ts`,
    "await this.#writeParts(file, parts);",
    "void this.#writeParts(file, parts);",
  ],
  [
    "a write that bypasses the page cache begins with a stale block",
    `${STORE}/io/files/uncached-appender.ts`,
    "this.#endPosition === position",
    "true",
  ],
  [
    "checkpoints are not synced",
    `${STORE}/io/wal/checkpointer.ts`,
    "    await this.#keyValue.write(changes, { sync: true });\n",
    "    await this.#keyValue.write(changes, { sync: false });\n",
  ],
  [
    "a drop that recovery finishes is not synced",
    `${STORE}/io/recovery/group-recovery.ts`,
    "  await settings.fileSystem.syncDirectory(`${settings.directory}/groups`);\n",
    "",
  ],
  [
    "a copy records its place without a sync",
    `${STORE}/io/copies/direct-writer.ts`,
    "    await segments.sync();\n",
    "",
  ],
  [
    "the directory of a copy is not synced",
    `${STORE}/io/copies/log-copy.ts`,
    "      await settings.fileSystem.syncDirectory(`${settings.directory}/groups`);\n",
    "",
  ],
  [
    "a copy gets the WAL records of the replica before it",
    `${STORE}/io/groups/group-table.ts`,
    "batch: this.#wal.currentBatch.batch - 1",
    "batch: 0",
  ],
  [
    "a copy gets frames that are not committed",
    `${STORE}/io/copies/copy-source.ts`,
    " state.hardState.commit,",
    "",
  ],
  [
    "what recovery read but nobody synced is not copied",
    `${STORE}/io/recovery/recovery.ts`,
    "    if (tail.length === 0) return [];\n",
    "    if (tail.length >= 0) return [];\n",
  ],
  [
    "the checksum of a recycled file's batches ignores the file number",
    `${STORE}/core/wal-batch-header.ts`,
    "  return (fileNumber ^ Math.floor(fileNumber / 0x1_0000_0000)) >>> 0;\n",
    "  return fileNumber * 0;\n",
  ],
  [
    "a damaged batch that was synced is cut like a torn one",
    `${STORE}/core/wal-verdict.ts`,
    "    if (mustHold) {\n",
    "    if (mustHold && number === 0) {\n",
  ],
  [
    "a later batch does not prove the earlier ones",
    `${STORE}/core/wal-verdict.ts`,
    "header.isSeal ? header.batch : header.syncedThrough",
    "header.isSeal ? header.batch : 0",
  ],
  [
    "lost checkpoints go unnoticed after a clean stop",
    `${STORE}/core/wal-verdict.ts`,
    "header.batch - 1 > checkpoint.syncedThrough",
    "header.batch - 1 > header.batch",
  ],
  [
    "a broken entry is replayed",
    `${STORE}/core/group-replay.ts`,
    "    if (broken !== undefined) {\n",
    "    if (broken !== undefined && broken.batch < 0) {\n",
  ],
  [
    "a truncation leaves the entries of its own batch",
    `${STORE}/core/group-replay.ts`,
    "    while ((this.#runs.at(-1)?.fromIndex ?? -1) >= from) this.#runs.pop();\n",
    "",
  ],
  [
    "a truncation does not lower the cut",
    `${STORE}/core/group-replay.ts`,
    "      this.#cutOffset = nextOffset;\n    }\n  }\n\n  finish",
    "    }\n  }\n\n  finish",
  ],
  [
    "records that the checkpoint has are replayed again",
    `${STORE}/core/group-replay.ts`,
    "at.batch <= this.#checkpoint.batch",
    "at.batch < this.#checkpoint.batch",
  ],
  [
    "a snapshot's end keeps the old first index",
    `${STORE}/core/log-shape.ts`,
    "    this.#firstIndex = reset.index + 1;\n",
    "",
  ],
  [
    "a segment grows beyond its size",
    `${STORE}/core/roll-policy.ts`,
    'if (segment.sizeBytes + next.byteLength > sizeLimit) return "size";',
    'if (segment.sizeBytes > sizeLimit) return "size";',
  ],
  [
    "an index search begins behind what is looked for",
    `${STORE}/core/sparse-index.ts`,
    "this.entry(count - 1)",
    "this.entry(Math.min(count, this.#count - 1))",
  ],
  [
    "a full disk ends the process",
    `${STORE}/io/wal/wal-writer.ts`,
    "        if (!isDiskFull(error) || !(await this.#files.waitForSpace())) throw error;\n",
    "        throw error;\n",
  ],
  [
    "the reserve of disk is not kept",
    `${STORE}/io/files/disk-reserve.ts`,
    "    this.#isReached = isReached;\n",
    "",
  ],
  [
    "a batch's checksum is not looked at",
    "formats/record-batch/src/core/batch-validation.ts",
    "  if (crc !== header.crc) {\n",
    "  if (crc !== header.crc && crc === 0) {\n",
  ],
  [
    "a batch may claim offsets that it has no records for",
    "formats/record-batch/src/core/batch-validation.ts",
    "recordCount < countMin",
    "recordCount < Math.min(1, countMin)",
  ],
  [
    "producers may send control batches",
    "formats/record-batch/src/core/batch-validation.ts",
    '  if (header.isControl && rules.controlBatches !== "accept") {\n',
    '  if (header.isControl && rules.controlBatches === "accept") {\n',
  ],
  [
    "retention counts from the record's time alone",
    "log/partition/src/core/retention.ts",
    "Math.max(segment.maxTimestampMs, writtenMs)",
    "segment.maxTimestampMs",
  ],
  [
    "retention removes the segment that is written",
    "log/partition/src/core/retention.ts",
    "    if (next === undefined) break;\n    // A segment was written until the next one began, unless the clock was set back meanwhile.\n    const writtenMs = Math.max(segment.createdMs, next.createdMs);\n",
    "    const writtenMs = Math.max(segment.createdMs, next?.createdMs ?? 0);\n",
  ],
  [
    "an import that took long is deleted too early",
    "log/partition/src/core/retention.ts",
    "Math.max(segment.createdMs, next.createdMs)",
    "segment.createdMs",
  ],
  [
    "retention believes a clock that jumps",
    "log/partition/src/core/retention-watch.ts",
    "    if (Math.abs(clockMovedMs) > SKEW_MS_MAX) {\n",
    "    if (Math.abs(clockMovedMs) > Number.MAX_VALUE) {\n",
  ],
  [
    "a clock that jumps forgets the producers",
    "log/partition/src/io/parts/producers.ts",
    "    return Math.floor(this.#steadyStartMs + this.#clock.monotonicMs());\n",
    "    return this.#clock.wallMs();\n",
  ],
  [
    "a snapshot has times that cannot be read again",
    "log/partition/src/io/parts/producers.ts",
    "    return Math.floor(this.#steadyStartMs + this.#clock.monotonicMs());\n",
    "    return this.#steadyStartMs + this.#clock.monotonicMs();\n",
  ],
  [
    "a part applies a command that its snapshot has",
    "log/partition/src/io/parts/part-set.ts",
    "slot.index = saved?.index ?? index;",
    "slot.index = index;",
  ],
  [
    "a changed chunk of a part is not written",
    "log/partition/src/io/parts/part-store.ts",
    "this.#chunks.get(key) !== value",
    "!this.#chunks.has(key)",
  ],
  [
    "a copy gets no keyed part",
    "log/partition/src/io/parts/part-set.ts",
    "      parts: this.#keyedSnapshots(end),\n",
    "",
  ],
  [
    "segments go whose commands no snapshot covers",
    "log/log-store/src/io/groups/group-log.ts",
    "(isBelowStart && lastIndex < keptFromIndex)",
    "isBelowStart",
  ],
  [
    "segments go whose commands are still to be applied",
    "log/log-store/src/io/groups/group-log.ts",
    "Math.min(flushedIndex, hardState.commit, appliedIndex)",
    "Math.min(flushedIndex, hardState.commit)",
  ],
  [
    "a sweep of the tail cache evicts frames that are in no segment",
    `${STORE}/core/group-state.ts`,
    "this.evictThrough(this.tail.takeOldestUsedIndex() - 1)",
    "this.tail.truncatePrefix(this.tail.takeOldestUsedIndex())",
  ],
  [
    "a lookup gives up when its first read ends within the batch",
    `${STORE}/io/segments/segment-scan.ts`,
    "if (end.isDone || kept?.isAnswer === true) return;",
    "if (end.isDone || kept?.isAnswer === true || range.isLookup) return;",
  ],
  [
    "a lookup does not verify its batch",
    `${STORE}/io/groups/group-reader.ts`,
    "readerChecks, isLookup }",
    "readerChecks: readerChecks || isLookup, isLookup }",
  ],
  [
    "reads take every thread of the pool",
    `${STORE}/io/files/node-file-system/thread-pool.ts`,
    "POOL_THREAD_COUNT - RESERVED_THREADS",
    "POOL_THREAD_COUNT",
  ],
  [
    "retention removes what is not committed",
    "log/partition/src/core/retention.ts",
    " || segment.nextOffset > now.highWatermark",
    "",
  ],
];

/** Planted bugs of the suite `storage`. */
export const PLANTED_IN_STORAGE: readonly Mutant[] = ROWS.map(([id, file, find, replace]) => {
  return { id, path: `packages/${file}`, find, replace };
});
