import type { Mutant } from "../mutant.ts";

const SOURCES = "packages/key-index/src/io";

/** Bugs in the key index and in message ids. */
export const PLANTED_IN_STREAMS: readonly Mutant[] = [
  {
    id: "the head is not checked again after the disk read",
    path: `${SOURCES}/posting-store.ts`,
    find: "const found = inTables(hash, within);",
    replace: "const found = visits.length > 0 ? [] : inTables(hash, within);",
  },
  {
    id: "a revision is refused without a quorum",
    path: "packages/partition/src/io/appender.ts",
    find: '  "WRONG_EXPECTED_REVISION",\n',
    replace: "",
  },
  {
    id: "a refusal tells of a record that is only proposed",
    path: `${SOURCES}/keyed-appends.ts`,
    find: "if (appendCheck.seenOffset >= 0) await",
    replace: "if (appendCheck.seenOffset < -1) await",
  },
  {
    id: "proposed heads are kept after a lost leadership",
    path: `${SOURCES}/log-follower.ts`,
    find: "    this.#store.truncate(this.#committedOffset);\n",
    replace: "",
  },
  {
    id: "the filter is made before the last key",
    path: "packages/key-index/src/core/run-builder.ts",
    find: " addToFilter(this.#filter, cursor.hash);\n",
    replace:
      " {\n      if (this.last) addToFilter(this.#filter, this.last);\n      this.last = cursor.hash.slice();\n    }\n",
  },
  {
    id: "the log start is not looked at in a condition",
    path: `${SOURCES}/append-check.ts`,
    find: "fromOffset: this.#state.log.logStartOffset,",
    replace: "fromOffset: 0,",
  },
  {
    id: "the log start is not looked at in a read's revision",
    path: `${SOURCES}/key-reader.ts`,
    find: "this.#find(this.#readableSpan, 1);",
    replace: "this.#find({ ...this.#readableSpan, fromOffset: 0 }, 1);",
  },
  {
    id: "the newest record of a page is taken for the key's revision",
    path: `${SOURCES}/key-reader.ts`,
    find: "span.endOffset === endOffset && recent.length > 0",
    replace: "recent.length > 0",
  },
  {
    id: "the recent postings of a long history are taken for all",
    path: `${SOURCES}/key-reader.ts`,
    find: "recent.length < RECENT_POSTINGS_MAX",
    replace: "recent.length <= RECENT_POSTINGS_MAX",
  },
  {
    id: "runs that are read together are joined oldest first",
    path: `${SOURCES}/posting-store.ts`,
    find: "run.mayHave(hash, span)).toReversed();",
    replace: "run.mayHave(hash, span));",
  },
  {
    id: "a batch that was read ahead is filed under the wrong offset",
    path: `${SOURCES}/record-picker.ts`,
    find: "this.#ahead.set(index, reading);",
    replace: "this.#ahead.set(index + 1, reading);",
  },
  {
    id: "a whole batch is returned in memory that the log reuses",
    path: `${SOURCES}/record-picker.ts`,
    find: "return Buffer.from(batch);",
    replace: "return batch;",
  },
  {
    id: "a round of compaction goes beyond the index",
    path: "packages/partition/src/io/cleaner.ts",
    find: "Math.min(replica.stableOffset, replica.compactableOffset)",
    replace: "replica.stableOffset",
  },
  {
    id: "runs outlive a lost one whose tombstones are compacted away",
    path: `${SOURCES}/posting-store.ts`,
    find: " < wanted.leastEndOffset) runs.length = 0;",
    replace: " < 0) runs.length = 0;",
  },
  {
    id: "the index is ahead of the commit",
    path: `${SOURCES}/replica-index.ts`,
    find: "await this.store.flush(committedOffset,",
    replace: "await this.store.flush(this.store.endOffset,",
  },
  {
    id: "the id of an aborted record counts",
    path: `${SOURCES}/append-check.ts`,
    find: "batch === undefined || transactions.isAborted(batch)",
    replace: "batch === undefined",
  },
  {
    id: "ids are looked for in memory only",
    path: `${SOURCES}/append-check.ts`,
    find: "[this.#newestOfKeys, this.#ids].flatMap(",
    replace: "[this.#newestOfKeys].flatMap(",
  },
];
