// The calls by which any broker reaches the leader of a queue's results.
import { shape } from "@stratalog/base";
import { groupShape as group } from "@stratalog/metadata";
import { declareCall, EMPTY_BODY, jsonBody } from "@stratalog/raft-host";
import { RESULT_FIELDS, type ResultEntry, withResultValue } from "@stratalog/services";
import { maybe } from "./queue-calls.ts";

const count = shape.integer(0);
const address = { partition: count, offset: count };
/** The values are in base64. */
const entries = shape.list(shape.object({ ...RESULT_FIELDS, value: maybe(shape.text) }));

export const APPEND_RESULTS = declareCall({
  method: "results.append",
  callers: "members",
  request: jsonBody(shape.object({ group, entries })),
  answer: EMPTY_BODY,
});

export const FIND_RESULTS = declareCall({
  method: "results.find",
  callers: "members",
  request: jsonBody(
    shape.object({ group, jobs: shape.list(shape.object({ ...address, position: maybe(count) })) }),
  ),
  answer: jsonBody(entries),
});

export const LIST_RESULTS = declareCall({
  method: "results.list",
  callers: "members",
  request: jsonBody(shape.object({ group, before: maybe(count), maxJobs: count })),
  answer: jsonBody(shape.list(shape.object({ ...address, position: count, finishedMs: count }))),
});

type EntryAsJson = Omit<ResultEntry, "value"> & { readonly value?: string | undefined };

export function resultAsJson(entry: ResultEntry): EntryAsJson {
  return withResultValue(entry, entry.value && Buffer.from(entry.value).toString("base64"));
}

export function resultOfJson(entry: EntryAsJson): ResultEntry {
  const { value } = entry;
  return withResultValue(entry, value === undefined ? undefined : Buffer.from(value, "base64"));
}
