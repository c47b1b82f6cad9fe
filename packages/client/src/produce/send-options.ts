import type { Logger } from "@stratalog/base";
import { hidesContent } from "../core/serdes/json-form.ts";
import { changeOptions } from "../core/options/call-options.ts";
import { forbid, warn } from "../core/options/mistakes.ts";
import { needsNoCheck, type OptionSet, type OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { conditionWords, idWords, wordsWith } from "../core/options/write-words.ts";
import { takeOptions } from "../runtime/take-options.ts";
import { withoutContextFields } from "./context-fields.ts";
import type { AppendRequest, SendBatch } from "./producer-requests.ts";
import { FOR_JOBS, NOT_FOR_PRODUCERS } from "./record-fields.ts";

const ANY = { kind: checkedLater("anything") };
const IN_THE_RECORD = "it is a field of each record";
const RECORD_FIELDS = ["key", "headers", "timestamp"];
const ID_WORDS = idWords('give each record its own "id"');

/** A partition in a call's last argument holds for the records that name none. */
export interface CallPartition {
  readonly partition?: number;
}

/** What belongs to a record is refused beside it, where it would not be stored. */
const REFUSED_BESIDE_RECORDS = {
  ...NOT_FOR_PRODUCERS,
  ...ID_WORDS,
  ...wordsWith(RECORD_FIELDS, IN_THE_RECORD),
  priority: FOR_JOBS,
};
const MISTAKES = {
  ...warn(wordsWith(["acks", "compression"], "it is an option of log.producer")),
  ...forbid(REFUSED_BESIDE_RECORDS, { delayMs: 0, priority: 0 }),
};

/** The rules of the last argument of a call that sends records. */
export function lastArgument(owner: string): OptionSet {
  const set = changeOptions(owner, MISTAKES);
  return { ...set, rules: { ...set.rules, partition: ANY } };
}

/** The rules of the last argument of `send`. */
export const SEND_OPTIONS = lastArgument("send");

/** The same for `sendBatch`. */
export const SEND_BATCH_OPTIONS = lastArgument("sendBatch");

/** The same for `append`. */
export const PRODUCER_APPEND_OPTIONS: OptionSet = changeOptions("append", {
  ...MISTAKES,
  ...forbid(conditionWords('put "expectedOffset" into the first argument')),
});

const ENQUEUE = lastArgument("enqueue");

/** The same for `enqueue`. */
export const ENQUEUE_OPTIONS: OptionSet = {
  ...ENQUEUE,
  rules: { ...ENQUEUE.rules, waiter: ANY, batchPerTimestamp: ANY },
};

/** The rules of the first argument of `sendBatch`. */
export const BATCH_FIELDS: OptionSetOf<SendBatch<unknown, unknown>> = {
  owner: "sendBatch",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: { topic: ANY, partition: ANY, records: ANY },
  refusesDryRun: true,
  mistakes: {
    ...warn({ records: ["messages"], signal: "it belongs in the second argument" }),
    ...MISTAKES,
  },
};

/** The rules of the first argument of `append`. */
export const APPEND_FIELDS: OptionSetOf<AppendRequest<unknown, unknown>> = {
  ...BATCH_FIELDS,
  owner: "append",
  rules: { ...BATCH_FIELDS.rules, expectedOffset: ANY },
};

/** Checks the last argument of a call that sends `records`, a record or a list of them. */
export function takeSendOptions<Options extends object>(
  set: OptionSet,
  given: Options | undefined,
  records: unknown,
  logger: Logger,
): Options & CallPartition {
  if (given === undefined || needsNoCheck(set, given)) return takeOptions(set, given, logger);
  return takeBesideRecords(set, withoutContextFields(set.owner, given, logger), records, logger);
}

/** Checks an argument that stands beside `records`. A word that loses nothing only gets a warning. */
export function takeBesideRecords<Options extends object>(
  set: OptionSet,
  given: Options,
  records: unknown,
  logger: Logger,
): Options {
  if (needsNoCheck(set, given)) return given;
  const allHave = (field: string): boolean =>
    [records].flat().every((record) => fieldOf(record, field) !== undefined);
  const words = [...RECORD_FIELDS.filter(allHave), ...(allHave("id") ? Object.keys(ID_WORDS) : [])];
  if (isEmpty(fieldOf(given, "headers"))) words.push("headers");
  const harmless = Object.fromEntries(words.map((word) => [word, "any"] as const));
  const covered = forbid(wordsWith(words, IN_THE_RECORD), harmless);
  return takeOptions({ ...set, mistakes: { ...set.mistakes, ...covered } }, given, logger);
}

/** A field of a value that may be no object. */
export function fieldOf(holder: unknown, name: string): unknown {
  return typeof holder === "object" && holder !== null ? Reflect.get(holder, name) : undefined;
}

function isEmpty(headers: unknown): boolean {
  if (typeof headers !== "object" || headers === null) return false;
  return Object.keys(headers).length === 0 && !hidesContent(headers);
}
