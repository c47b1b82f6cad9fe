import type { OptionSet, OptionSetOf } from "../../core/options/option-check.ts";
import {
  aFunction,
  aText,
  checkedLater,
  either,
  flag,
  listOf,
  objectWith,
  oneOf,
  placeOf,
  signal,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import { conditionWords, idWords } from "../../core/options/write-words.ts";
import type {
  AppendOptions,
  FollowOptions,
  ReadOptions,
  StreamOptions,
  UpdateOptions,
} from "./stream-types.ts";

const USE_A_SIGNAL = { timeoutMs: "to limit the wait, pass signal: AbortSignal.timeout(ms)" };

/** The rules of the options of `log.stream`. */
export const STREAM_OPTIONS: OptionSetOf<StreamOptions> = {
  owner: "stream",
  code: "INVALID_CONFIG",
  rules: {
    topic: { kind: aText, isRequired: true, otherWords: ["name", "stream"] },
    value: { kind: objectWith("a serde", "serialize", "deserialize") },
    readBack: { kind: flag, isNew: true },
    producer: { kind: objectWith("an object") },
  },
  refusesDryRun: true,
  refused: conditionWords('pass "expected" to each append'),
  elsewhere: { key: "pass the key to each call, as a string or bytes" },
};

/** The rules of `read`, with the names that other event stores use. */
export const READ_OPTIONS: OptionSetOf<ReadOptions> = {
  owner: "read",
  code: "INVALID_REQUEST",
  rules: {
    direction: { kind: oneOf("forwards", "backwards"), otherWords: ["backwards", "reverse"] },
    from: {
      kind: checkedLater("a revision"),
      otherWords: ["fromRevision", "fromOffset", "revision"],
    },
    max: { kind: wholeNumberFrom(1), otherWords: ["maxCount", "limit", "count"] },
    signal: { kind: signal },
  },
  hints: USE_A_SIGNAL,
};

/** The rules of `last`. */
export const LAST_OPTIONS: OptionSetOf<Pick<ReadOptions, "from" | "signal">> = {
  ...READ_OPTIONS,
  owner: "last",
  rules: { from: READ_OPTIONS.rules.from, signal: READ_OPTIONS.rules.signal },
};

const WRITE_RULES = {
  id: { kind: checkedLater("a string"), otherWords: ["messageId", "idempotencyKey"] },
  headers: { kind: checkedLater("headers, or a function"), otherWords: ["metadata"] },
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

/** What no write may ignore. */
const REFUSED_IN_WRITES = {
  ...without(idWords('write "id"'), WRITE_RULES.id.otherWords),
  timestamp: "an event gets the time of its append; put another time into the event or a header",
};

/** The rules of `append`. A condition under another name must not be ignored. */
export const APPEND_OPTIONS: OptionSetOf<AppendOptions<unknown>> = {
  owner: "append",
  code: "INVALID_REQUEST",
  rules: {
    expected: {
      kind: checkedLater('a revision, "none", "some" or "any"'),
      otherWords: OTHER_EXPECTED_WORDS,
    },
    ids: { kind: listOf(checkedLater("a string"), "a list of strings") },
    ...WRITE_RULES,
  },
  refusesDryRun: true,
  refused: {
    ...without(conditionWords('write "expected"'), OTHER_EXPECTED_WORDS),
    ...REFUSED_IN_WRITES,
  },
  hints: { ...USE_A_SIGNAL, eventId: 'write "id"' },
};

/** The rules of `delete`. */
export const DELETE_OPTIONS: typeof APPEND_OPTIONS = { ...APPEND_OPTIONS, owner: "delete" };

const CHECKS_ITSELF = "update expects the revision that it has read; check the state in decide";

/** The rules of `update`. */
export const UPDATE_OPTIONS: OptionSetOf<UpdateOptions<unknown, unknown>> = {
  owner: "update",
  code: "INVALID_REQUEST",
  rules: {
    initial: { kind: checkedLater("anything"), otherWords: ["initialState"] },
    fold: { kind: aFunction, isRequired: true, otherWords: ["evolve", "reduce", "apply"] },
    decide: { kind: aFunction, isRequired: true, otherWords: ["handler"] },
    from: {
      kind: objectWith("{ state, revision }"),
      otherWords: ["state", "revision", "snapshot"],
    },
    attempts: { kind: wholeNumberFrom(1), otherWords: ["retries", "maxAttempts"] },
    ...WRITE_RULES,
  },
  refusesDryRun: true,
  refused: { ...conditionWords(CHECKS_ITSELF), ...REFUSED_IN_WRITES },
  elsewhere: { expected: CHECKS_ITSELF },
  hints: { ...USE_A_SIGNAL, retry: 'write "attempts"' },
};

const IN_THE_COMMAND = 'put it into the second argument, beside "decide"';

/** The rules of a third argument of `update`, which has none: `append` takes its options there. */
export const AFTER_UPDATE_OPTIONS: OptionSet = {
  owner: "the third argument of update",
  code: "INVALID_REQUEST",
  isLenient: true,
  rules: {},
  refusesDryRun: true,
  refused: { ...conditionWords(CHECKS_ITSELF), ...idWords(IN_THE_COMMAND) },
  hints: { signal: IN_THE_COMMAND, headers: IN_THE_COMMAND },
};

/** The rules of `follow`. */
export const FOLLOW_OPTIONS: OptionSetOf<FollowOptions> = {
  owner: "follow",
  code: "INVALID_REQUEST",
  rules: {
    keys: { kind: listOf(either(aText, objectWith("bytes")), "a list of strings or bytes") },
    prefix: { kind: aText },
    from: { kind: placeOf(["earliest", "latest"], ["offset", "offsets", "timestamp"]) },
    signal: { kind: signal },
  },
};

/** A rule's `otherWords` are refused already, except beside the option that they stand for. */
function without(advice: Readonly<Record<string, string>>, words: readonly string[]) {
  return Object.fromEntries(Object.entries(advice).filter(([word]) => !words.includes(word)));
}
