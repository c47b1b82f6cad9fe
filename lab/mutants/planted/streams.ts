import type { Mutant } from "../mutant.ts";

const SOURCES = "packages/features/key-index/src/io";
const SDK_STREAMS = "packages/client/src/streams";
const SDK_CORE = "packages/client/src/produce/core";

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
    path: "packages/log/partition/src/io/appender.ts",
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
    path: "packages/features/key-index/src/core/run-builder.ts",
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
    find: "hasAll = recent.length < RECENT_POSTINGS_MAX",
    replace: "hasAll = recent.length <= RECENT_POSTINGS_MAX",
  },
  {
    id: "runs that are read together are joined oldest first",
    path: `${SOURCES}/posting-store.ts`,
    find: "run.mayHave(hash, span)).toReversed();",
    replace: "run.mayHave(hash, span));",
  },
  {
    id: "a backward read takes the frames of one read of the disk in ascending order",
    path: "packages/log/log-store/src/io/groups/record-reader.ts",
    find: "(isDescending(offsets) ? items.toReversed() : items)",
    replace: "items",
  },
  {
    id: "a record is returned in memory that the log reuses",
    path: "packages/log/log-store/src/io/groups/record-reader.ts",
    find: "(bytes) => Buffer.from(bytes)",
    replace: "(bytes) => bytes",
  },
  {
    id: "a round of compaction goes beyond the index",
    path: "packages/log/partition/src/io/round-request.ts",
    find: "Math.min(replica.stableOffset, compactableOffset)",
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
    path: `${SOURCES}/id-check.ts`,
    find: "batch === undefined || transactions.isAborted(batch)",
    replace: "batch === undefined",
  },
  {
    id: "ids are looked for in memory only",
    path: `${SOURCES}/id-check.ts`,
    find: "[this.#keyed, this.#bare].flatMap(",
    replace: "[this.#bare].flatMap(",
  },
];

/** Bugs in cached states, in `updateStreams` and in shared batches. */
export const PLANTED_IN_TRANSFERS: readonly Mutant[] = [
  {
    id: "a cached state is not advanced with its revision",
    path: `${SDK_STREAMS}/stream-states.ts`,
    find: "{ ...before, history, packed, offset }",
    replace: "{ ...before, history, offset }",
  },
  {
    id: "a load trusts the cache",
    path: `${SDK_STREAMS}/stream-states.ts`,
    find: "const fromMemory = recent && (await this.#foldFrom(recent, topic, key, range));",
    replace:
      "const fromMemory = recent && { folded: recent, state: this.#folder.unpack(recent.packed) };",
  },
  {
    id: "a snapshot's state is left out",
    path: `${SDK_STREAMS}/stream-states.ts`,
    find: "{ history, packed, savedCount: history.count }",
    replace: "{ history, savedCount: history.count }",
  },
  {
    id: "an update is refused on a cached state",
    path: `${SDK_STREAMS}/update.ts`,
    find: "(await this.#decide().catch(() => undefined))",
    replace: "(await this.#decide())",
  },
  {
    id: "the events of a duplicate go into the cache",
    path: `${SDK_STREAMS}/update.ts`,
    find: "this.#isDuplicate ? this.#entity.readOn() : commitStored(",
    replace: "commitStored(",
  },
  {
    id: "a transaction is refused on a cached state",
    path: `${SDK_STREAMS}/transaction-ending.ts`,
    find: "conflicts.find((found) => found !== undefined)",
    replace: "undefined",
  },
  {
    id: "the repeat of a stored transaction is declined",
    path: `${SDK_STREAMS}/transaction-ending.ts`,
    find: "if (await this.#isRepeat()) return",
    replace: "if (false) return",
  },
  {
    id: "a condition on a key without records is dropped",
    path: `${SDK_STREAMS}/transaction-ending.ts`,
    find: "return expected === undefined ? []",
    replace: "return expected === undefined || entity.records.length === 0 ? []",
  },
  {
    id: "a shared batch has only the conditions of its first append",
    path: `${SDK_CORE}/append-batch.ts`,
    find: "this.appends.flatMap(",
    replace: "this.appends.slice(0, 1).flatMap(",
  },
  {
    id: "appends with a common key share a batch",
    path: `${SDK_CORE}/append-batch.ts`,
    find: " && !hashes.some((hash) => this.#hashes.has(hash))",
    replace: "",
  },
  {
    id: "a known id is taken for that of another append",
    path: `${SDK_CORE}/append-verdicts.ts`,
    find: "    firstRecord += append.recordCount;\n",
    replace: "",
  },
  {
    id: "the rest of a refused batch is sent without conditions",
    path: `${SDK_CORE}/key-queue.ts`,
    find: "condition: open.condition }",
    replace: "condition: {} }",
  },
  {
    id: "the leader checks only the first condition of a batch",
    path: `${SOURCES}/append-check.ts`,
    find: "of this.#conditions.entries()",
    replace: "of this.#conditions.slice(0, 1).entries()",
  },
];
