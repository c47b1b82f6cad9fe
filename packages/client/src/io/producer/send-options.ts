import { changeOptions } from "../../core/options/call-options.ts";
import type { OptionSet, OptionSetOf } from "../../core/options/option-check.ts";
import { checkedLater } from "../../core/options/option-kind.ts";
import { conditionWords, idWords, wordsWith } from "../../core/options/write-words.ts";
import type { AppendRequest, SendBatch } from "./producer-requests.ts";
import { NOT_FOR_PRODUCERS } from "./record-fields.ts";

const ANY = { kind: checkedLater("anything") };
const IN_THE_RECORD = "it is a field of each record";

/** What belongs to a record is refused beside it, where it would not be stored. */
export const REFUSED_BESIDE_RECORDS = {
  ...NOT_FOR_PRODUCERS,
  ...idWords('give each record its own "id"'),
  ...wordsWith(["key", "headers", "timestamp", "partition"], IN_THE_RECORD),
};
const HINTS = wordsWith(["acks", "compression"], "it is an option of log.producer");

function lastArgument(owner: string): OptionSet {
  const set = changeOptions(owner, REFUSED_BESIDE_RECORDS);
  return { ...set, hints: { ...set.hints, ...HINTS } };
}

/** The rules of the last argument of `send`. */
export const SEND_OPTIONS = lastArgument("send");

/** The same for `sendBatch`. */
export const SEND_BATCH_OPTIONS = lastArgument("sendBatch");

/** The same for `append`. */
export const PRODUCER_APPEND_OPTIONS: OptionSet = {
  ...lastArgument("append"),
  refused: {
    ...REFUSED_BESIDE_RECORDS,
    ...conditionWords('put "expectedOffset" into the first argument'),
  },
};

const ENQUEUE = lastArgument("enqueue");

/** The same for `enqueue`. */
export const ENQUEUE_OPTIONS: OptionSet = { ...ENQUEUE, rules: { ...ENQUEUE.rules, waiter: ANY } };

/** The rules of the first argument of `sendBatch`. */
export const BATCH_FIELDS: OptionSetOf<SendBatch<unknown, unknown>> = {
  owner: "sendBatch",
  code: "INVALID_REQUEST",
  isLenient: true,
  rules: { topic: ANY, partition: ANY, records: { ...ANY, otherWords: ["messages"] } },
  refusesDryRun: true,
  refused: REFUSED_BESIDE_RECORDS,
  hints: { ...HINTS, signal: "it belongs into the second argument" },
};

/** The rules of the first argument of `append`. */
export const APPEND_FIELDS: OptionSetOf<AppendRequest<unknown, unknown>> = {
  ...BATCH_FIELDS,
  owner: "append",
  rules: { ...BATCH_FIELDS.rules, expectedOffset: ANY },
};
