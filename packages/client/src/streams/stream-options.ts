import { forbid, guard, guardSpelling, warn } from "../core/options/mistakes.ts";
import type { OptionSet, OptionSetOf } from "../core/options/option-check.ts";
import {
  aFunction,
  aText,
  checkedLater,
  either,
  flag,
  listOf,
  objectWith,
  oneOf,
  signal,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import { BUFFER_BYTES } from "../fetch/buffer-bytes.ts";
import { REPLAY_START } from "../replay/replay-options.ts";
import { conditionWords, idWords, wordsWith } from "../core/options/write-words.ts";
import type {
  AppendOptions,
  DeleteOptions,
  FollowOptions,
  DatedLoadOptions,
  ReadOptions,
  StateOptions,
  StreamOptions,
  UpdateOptions,
} from "./stream-types.ts";

const USE_A_SIGNAL = { timeoutMs: "to limit the wait, pass signal: AbortSignal.timeout(ms)" };

const STATE_WORDS = [
  "initial",
  "fold",
  "withMetadata",
  "state",
  "snapshots",
  "snapshotEvery",
  "version",
];

/** The rules of the options of `log.stream`. */
export const STREAM_OPTIONS: OptionSetOf<StreamOptions> = {
  owner: "stream",
  code: "INVALID_CONFIG",
  rules: {
    topic: { kind: aText, isRequired: true },
    value: { kind: objectWith("a serde", "serialize", "deserialize") },
    readBack: { kind: flag },
    producer: { kind: objectWith("an object") },
  },
  refusesDryRun: true,
  mistakes: {
    ...warn(wordsWith(STATE_WORDS, 'it needs a function as "fold"')),
    ...forbid(conditionWords('pass "expected" to each append')),
    ...guardSpelling("value", "producer"),
    ...guard({ topic: ["name", "stream"], key: "pass the key to each call, as a string or bytes" }),
  },
};

/** The same with a `fold`. */
export const FOLDED_STREAM_OPTIONS: OptionSetOf<StreamOptions & StateOptions<unknown, unknown>> = {
  ...STREAM_OPTIONS,
  rules: {
    ...STREAM_OPTIONS.rules,
    initial: { kind: checkedLater("a function") },
    fold: { kind: aFunction },
    withMetadata: { kind: flag },
    state: STREAM_OPTIONS.rules.value,
    snapshots: {
      kind: objectWith("{ topic }"),
      parts: {
        owner: "snapshots",
        code: "INVALID_CONFIG",
        rules: { topic: STREAM_OPTIONS.rules.topic },
        mistakes: warn({ every: 'write "snapshotEvery" beside "snapshots"' }),
      },
    },
    snapshotEvery: { kind: wholeNumberFrom(1) },
    version: { kind: wholeNumberFrom(0) },
  },
};

/** The rules of `load`. */
export const LOAD_OPTIONS: OptionSetOf<DatedLoadOptions> = {
  owner: "load",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: { to: { kind: checkedLater("a revision or a Date") }, signal: { kind: signal } },
  mistakes: {
    ...warn(USE_A_SIGNAL),
    ...guard({ to: ["revision", "toRevision", "version", "until"], signal: [] }),
  },
};

const LAST_MISTAKES = {
  ...warn(USE_A_SIGNAL),
  ...guard({ from: ["fromRevision", "fromOffset", "revision"], signal: [] }),
};

/** The rules of `read`, with the names that other event stores use. */
export const READ_OPTIONS: OptionSetOf<ReadOptions> = {
  owner: "read",
  code: "INVALID_REQUEST",
  rules: {
    direction: { kind: oneOf("forwards", "backwards") },
    from: { kind: checkedLater("a revision") },
    max: { kind: wholeNumberFrom(1) },
    pageBytes: { kind: wholeNumberFrom(1, 2 ** 30) },
    signal: { kind: signal },
  },
  mistakes: {
    ...LAST_MISTAKES,
    ...guard({ direction: ["backwards", "reverse"], max: ["maxCount", "limit", "count"] }),
  },
};

/** The rules of `last`. */
export const LAST_OPTIONS: OptionSetOf<Pick<ReadOptions, "from" | "signal">> = {
  ...READ_OPTIONS,
  owner: "last",
  rules: { from: READ_OPTIONS.rules.from, signal: READ_OPTIONS.rules.signal },
  mistakes: LAST_MISTAKES,
};

const WRITE_RULES = {
  id: { kind: checkedLater("a string") },
  headers: { kind: checkedLater("headers, or a function") },
  signal: { kind: signal },
};

const OTHER_EXPECTED_WORDS = [
  "expectedRevision",
  "expectedVersion",
  "expectedOffset",
  "expectedStreamVersion",
  "streamState",
  "revision",
  "version",
];

/** What no write may ignore. A guard alone would let `ID` pass beside `id`. */
const WRITE_MISTAKES = {
  ...warn(USE_A_SIGNAL),
  ...forbid({
    ...idWords('write "id"'),
    ID: 'write "id"',
  }),
  ...guard({ id: ["messageId", "idempotencyKey"], headers: ["metadata"], signal: [] }),
};

/** The rules of `append`. A condition under another name must not be ignored. */
export const APPEND_OPTIONS: OptionSetOf<AppendOptions<unknown>> = {
  owner: "append",
  code: "INVALID_REQUEST",
  rules: {
    expected: { kind: checkedLater('a revision, "none", "some" or "any"') },
    expectedOrigin: { kind: aText },
    ids: { kind: listOf(checkedLater("a string"), "a list of strings") },
    timestamp: { kind: checkedLater("milliseconds, a Date, or a function") },
    ...WRITE_RULES,
  },
  refusesDryRun: true,
  mistakes: {
    ...WRITE_MISTAKES,
    ...warn({ eventId: 'write "id"' }),
    ...forbid({
      ...conditionWords('write "expected"'),
      Expected: 'write "expected"',
      IDs: 'write "ids"',
      timeStamp: 'write "timestamp"',
    }),
    ...guardSpelling("ids"),
    ...guard({ expected: OTHER_EXPECTED_WORDS }),
  },
};

/** The rules of `delete`. */
export const DELETE_OPTIONS: OptionSetOf<AppendOptions<unknown> & Pick<DeleteOptions, "erase">> = {
  ...APPEND_OPTIONS,
  owner: "delete",
  rules: { ...APPEND_OPTIONS.rules, erase: { kind: flag } },
  mistakes: {
    ...APPEND_OPTIONS.mistakes,
    ...warn({ erase: ["erasure", "hard", "hardDelete", "purge", "permanent"] }),
  },
};

/** The rules of `update`. */
export const UPDATE_OPTIONS: OptionSetOf<UpdateOptions<unknown, unknown>> = {
  owner: "update",
  code: "INVALID_REQUEST",
  rules: {
    initial: { kind: checkedLater("anything") },
    fold: { kind: aFunction },
    expected: APPEND_OPTIONS.rules.expected,
    decide: { kind: aFunction, isRequired: true },
    from: { kind: objectWith("{ state, revision }") },
    attempts: { kind: wholeNumberFrom(1) },
    ...WRITE_RULES,
  },
  refusesDryRun: true,
  mistakes: {
    ...WRITE_MISTAKES,
    ...forbid({ timestamp: "the events of an update get its time; import history with append" }),
    ...warn({ retry: 'write "attempts"' }),
    ...forbid(conditionWords('write "expected"')),
    ...guard({
      initial: ["initialState"],
      fold: ["evolve", "reduce", "apply"],
      decide: ["handler"],
      from: ["state", "revision", "snapshot"],
      attempts: ["retries", "maxAttempts"],
      expected: 'write "expected"',
    }),
  },
};

const IN_THE_COMMAND = 'put it into the second argument, beside "decide"';

/** `append` takes its options in a third argument, so programs pass one to `update` by mistake. */
export const AFTER_UPDATE_OPTIONS: OptionSet = {
  owner: "the third argument of update",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: {},
  refusesDryRun: true,
  mistakes: {
    ...warn({ signal: IN_THE_COMMAND, headers: IN_THE_COMMAND }),
    ...forbid({ ...conditionWords(IN_THE_COMMAND), ...idWords(IN_THE_COMMAND) }),
  },
};

/** The rules of `follow`. */
export const FOLLOW_OPTIONS: OptionSetOf<FollowOptions> = {
  owner: "follow",
  code: "INVALID_REQUEST",
  rules: {
    keys: { kind: listOf(either(aText, objectWith("bytes")), "a list of strings or bytes") },
    prefix: { kind: aText },
    from: { kind: REPLAY_START },
    bufferBytes: { kind: BUFFER_BYTES },
    signal: { kind: signal },
  },
  mistakes: guardSpelling("keys", "prefix", "from", "signal"),
};

const ON_A_CALL = "pass it to tx.update, tx.append or tx.delete";
const FOR_ALL_CALLS = "pass it to updateStreams, after the function";

/** The rules of `updateStreams`. */
export const UPDATE_STREAMS_OPTIONS: OptionSet = {
  owner: "updateStreams",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: { attempts: UPDATE_OPTIONS.rules.attempts, signal: { kind: signal } },
  refusesDryRun: true,
  mistakes: {
    ...warn(USE_A_SIGNAL),
    ...forbid({ ...conditionWords(ON_A_CALL), ...idWords(ON_A_CALL), headers: ON_A_CALL }),
    ...guard({ attempts: ["retries", "maxAttempts"], signal: [] }),
  },
};

/** Releases ignored `expectedOrigin` with a warning, so it is not refused. */
function forTransaction(set: OptionSet, owner: string): OptionSet {
  const { rules, mistakes, ...rest } = without(set, owner, { signal: FOR_ALL_CALLS });
  const { expectedOrigin: _, ...own } = rules;
  const advice = warn({ expectedOrigin: "call the stream itself to have the origin checked" });
  return { ...rest, rules: own, mistakes: { ...mistakes, ...advice } };
}

/** The rules of `tx.append` in `updateStreams`. */
export const TX_APPEND_OPTIONS = forTransaction(APPEND_OPTIONS, "tx.append");

/** The rules of `tx.delete`. */
export const TX_DELETE_OPTIONS = forTransaction(DELETE_OPTIONS, "tx.delete");

/** The rules of `tx.update`. */
export const TX_UPDATE_OPTIONS = without(UPDATE_OPTIONS, "tx.update", {
  ...wordsWith(["signal", "attempts"], FOR_ALL_CALLS),
  ...wordsWith(["initial", "fold", "from"], "pass initial and fold to log.stream"),
});

/** `tx.append` takes its options in a fourth argument, and `tx.update` does not. */
export const AFTER_TX_UPDATE_OPTIONS = without(
  AFTER_UPDATE_OPTIONS,
  "the fourth argument of tx.update",
  { ...conditionWords('put it beside "decide"'), ...idWords('put it beside "decide"') },
);

/** The rules of another call, with some names refused. */
function without(set: OptionSet, owner: string, advice: Record<string, string>): OptionSet {
  const rules = Object.fromEntries(Object.entries(set.rules).filter(([name]) => !(name in advice)));
  return { ...set, owner, rules, mistakes: { ...set.mistakes, ...forbid(advice) } };
}
