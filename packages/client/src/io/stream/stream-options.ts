import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aFunction,
  aText,
  checkedLater,
  either,
  listOf,
  objectWith,
  oneOf,
  placeOf,
  signal,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type {
  AppendOptions,
  FollowOptions,
  ReadOptions,
  StreamOptions,
  UpdateOptions,
} from "./stream-types.ts";

/** The rules of the options of `log.stream`. */
export const STREAM_OPTIONS: OptionSetOf<StreamOptions> = {
  owner: "stream",
  code: "INVALID_CONFIG",
  rules: {
    topic: { kind: aText, isRequired: true, otherWords: ["name", "stream"] },
    value: { kind: objectWith("a serde", "serialize", "deserialize") },
    producer: { kind: objectWith("an object") },
  },
  elsewhere: { key: "give the key to each call, as text or bytes" },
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
};

const WRITE_RULES = {
  id: { kind: checkedLater("a text"), otherWords: ["messageId", "idempotencyKey"] },
  headers: { kind: checkedLater("headers, or a function"), otherWords: ["metadata"] },
  signal: { kind: signal },
};

/** The rules of `append`. A condition under another name must not be ignored. */
export const APPEND_OPTIONS: OptionSetOf<AppendOptions<unknown>> = {
  owner: "append",
  code: "INVALID_REQUEST",
  rules: {
    expected: {
      kind: checkedLater('a revision, "none", "some" or "any"'),
      otherWords: [
        "expectedRevision",
        "expectedVersion",
        "expectedOffset",
        "expectedStreamVersion",
        "streamState",
        "revision",
        "version",
      ],
    },
    ids: { kind: listOf(checkedLater("a text"), "a list of texts") },
    ...WRITE_RULES,
  },
};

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
  elsewhere: { expected: "update expects the revision that it has read" },
};

/** The rules of `follow`. */
export const FOLLOW_OPTIONS: OptionSetOf<FollowOptions> = {
  owner: "follow",
  code: "INVALID_REQUEST",
  rules: {
    keys: { kind: listOf(either(aText, objectWith("bytes")), "a list of texts or bytes") },
    prefix: { kind: aText },
    from: { kind: placeOf(["earliest", "latest"], ["offset", "offsets", "timestamp"]) },
    signal: { kind: signal },
  },
};
