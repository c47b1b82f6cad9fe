import { type OptionSet, type OptionSetOf, withoutOptions } from "../core/options/option-check.ts";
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
import { CONDITION_NAMES, ID_NAMES, sameAdvice } from "../core/options/mistakes.ts";
import { PRODUCER_OPTIONS } from "../produce/producer-options.ts";
import { BUFFER_BYTES } from "../fetch/buffer-bytes.ts";
import { REPLAY_START } from "../replay/replay-options.ts";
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
  mistakes: {
    ...sameAdvice(STATE_WORDS, 'it needs a function as "fold"'),
    ...sameAdvice(CONDITION_NAMES, 'pass "expected" to each append'),
    key: "pass the key to each call, as a string or bytes",
  },
};

/** The rules of a stream's `producer`. */
export const STREAM_PRODUCER_OPTIONS = withoutOptions(PRODUCER_OPTIONS, "stream, producer", {
  idempotent: "a stream's writes are always idempotent",
  key: "pass the key to each call, as a string or bytes",
  value: 'pass the serde beside "producer"',
  ...sameAdvice(["transactionalId", "transactionTimeoutMs"], "use log.updateStreams"),
});

/** The rules of `log.stream` with a `fold`. */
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
        mistakes: { every: 'write "snapshotEvery" beside "snapshots"' },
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
  rules: {
    to: { kind: checkedLater("a revision, a Date or a Temporal.Instant") },
    signal: { kind: signal },
  },
};

/** The rules of `read`. */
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
};

/** The rules of `last`. */
export const LAST_OPTIONS: OptionSetOf<Pick<ReadOptions, "from" | "signal">> = {
  ...READ_OPTIONS,
  owner: "last",
  rules: { from: READ_OPTIONS.rules.from, signal: READ_OPTIONS.rules.signal },
};

const WRITE_RULES = {
  id: { kind: checkedLater("a string") },
  headers: { kind: checkedLater("headers, or a function") },
  signal: { kind: signal },
};

/** The rules of `append`. */
export const APPEND_OPTIONS: OptionSetOf<AppendOptions<unknown>> = {
  owner: "append",
  code: "INVALID_REQUEST",
  rules: {
    expected: { kind: checkedLater('a revision, "none", "some" or "any"'), restricts: true },
    expectedOrigin: { kind: aText },
    ids: { kind: listOf(checkedLater("a string"), "a list of strings") },
    timestamp: { kind: checkedLater("a time, or a function") },
    ...WRITE_RULES,
  },
};

/** The rules of `delete`. */
export const DELETE_OPTIONS: OptionSetOf<AppendOptions<unknown> & Pick<DeleteOptions, "erase">> = {
  ...APPEND_OPTIONS,
  owner: "delete",
  rules: { ...APPEND_OPTIONS.rules, erase: { kind: flag } },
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
  mistakes: { timestamp: "the events of an update get its time; import history with append" },
};

/** The rules of `follow`. */
export const FOLLOW_OPTIONS: OptionSetOf<FollowOptions> = {
  owner: "follow",
  code: "INVALID_REQUEST",
  rules: {
    keys: {
      kind: listOf(either(aText, objectWith("bytes")), "a list of strings or bytes"),
      restricts: true,
    },
    prefix: { kind: aText, restricts: true },
    from: { kind: REPLAY_START },
    bufferBytes: { kind: BUFFER_BYTES },
    signal: { kind: signal },
  },
};

const ON_A_CALL = "pass it to tx.update, tx.append or tx.delete";
const FOR_ALL_CALLS = "pass it to updateStreams, after the function";

/** The rules of `updateStreams`. */
export const UPDATE_STREAMS_OPTIONS: OptionSet = {
  owner: "updateStreams",
  code: "INVALID_REQUEST",
  rules: { attempts: UPDATE_OPTIONS.rules.attempts, signal: { kind: signal } },
  mistakes: sameAdvice([...CONDITION_NAMES, ...ID_NAMES, "headers"], ON_A_CALL),
};

function forTransaction(set: OptionSet, owner: string): OptionSet {
  const expectedOrigin = "call the stream itself to have the origin checked";
  return withoutOptions(set, owner, { signal: FOR_ALL_CALLS, expectedOrigin });
}

/** The rules of `tx.append` in `updateStreams`. */
export const TX_APPEND_OPTIONS = forTransaction(APPEND_OPTIONS, "tx.append");

/** The rules of `tx.delete`. */
export const TX_DELETE_OPTIONS = forTransaction(DELETE_OPTIONS, "tx.delete");

/** The rules of `tx.update`. */
export const TX_UPDATE_OPTIONS = withoutOptions(UPDATE_OPTIONS, "tx.update", {
  ...sameAdvice(["signal", "attempts"], FOR_ALL_CALLS),
  ...sameAdvice(["initial", "fold", "from"], "pass initial and fold to log.stream"),
});
