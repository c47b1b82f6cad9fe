import type { Mutant } from "../mutant.ts";

const IO = "packages/features/archive/src/io";

/** Bugs for the simulator's level. */
export const PLANTED_IN_ARCHIVE: readonly Mutant[] = [
  {
    id: "an object counts before the store has answered",
    path: `${IO}/uploader.ts`,
    find: "await bucket.put(objectName(folder, fields), parts, signal);",
    replace: "bucket.put(objectName(folder, fields), parts, signal).catch(() => {});",
  },
  {
    id: "objects are proposed out of order",
    path: `${IO}/uploader.ts`,
    find: "    await earlier;\n",
    replace: "",
  },
  {
    id: "a replica drops records beyond the archive's end",
    path: `${IO}/running-archive.ts`,
    find: "return isSafe && !this.#isLost ? this.state.endOffset : 0;",
    replace: "return isSafe && !this.#isLost ? this.#context.state.highWatermark : 0;",
  },
  {
    id: "an upload goes above the stable offset",
    path: `${IO}/uploader.ts`,
    find: "const { stableOffset } = this.#context.replica;",
    replace: "const { highWatermark: stableOffset } = this.#context.replica;",
  },
  {
    id: "an upload counts although the store is not verified after it",
    path: `${IO}/bucket.ts`,
    find: "    await this.verify();\n",
    replace: "",
  },
  {
    id: "a download is not verified",
    path: "packages/features/archive/src/core/object-format.ts",
    find: "bytes.length === row.sizeBytes && crc32c(bytes) === row.crc",
    replace: "bytes.length === row.sizeBytes",
  },
  {
    id: "a reader takes the first listed object blindly",
    path: `${IO}/catalog.ts`,
    find: "one.firstOffset <= offset && offset < one.endOffset",
    replace: "offset < one.endOffset",
  },
  {
    id: "an object that is not found is out of range",
    path: `${IO}/archive-reader.ts`,
    find: 'new CodedError("STORAGE_DAMAGED", message',
    replace:
      'new CodedError(CodedError.is(cause) ? "OFFSET_OUT_OF_RANGE" : "STORAGE_DAMAGED", message',
  },
  {
    id: "the object across the start is deleted",
    path: `${IO}/sweeper.ts`,
    find: "if (object.endOffset <= floor)",
    replace: "if (object.firstOffset < floor)",
  },
  {
    id: "a copy lacks the archive's state",
    path: "packages/log/partition/src/io/parts/part-set.ts",
    find: "if (chunks !== undefined) parts.set(",
    replace: 'if (chunks !== undefined && !(end && part.name === "archive")) parts.set(',
  },
  {
    id: "a restore goes across a hole",
    path: `${IO}/stored-partition.ts`,
    find: "object.firstOffset > offset || object.endOffset <= offset",
    replace: "object.endOffset <= offset",
  },
  {
    id: "a rehearsal deletes the original's objects",
    path: `${IO}/sweeper.ts`,
    find: "      if (!bucket.mayDeleteUnder(clusterId)) continue;\n",
    replace: "",
  },
  {
    id: "a round of compaction goes beyond the archive's end",
    path: `${IO}/archive-part.ts`,
    find: "? 0 : (this.firstHeldOffset ?? Infinity)",
    replace: "? 0 : Infinity",
  },
  {
    id: "an upload keeps aborted batches",
    path: `${IO}/make-object.ts`,
    find: "applyTransactionOutcome(batch, transactions) ?? []",
    replace: "applyTransactionOutcome(batch, transactions) ?? batch",
  },
  {
    id: "the end of a download is not announced",
    path: `${IO}/archive-reader.ts`,
    find: "        this.#host.announce();\n",
    replace: "",
  },
];
