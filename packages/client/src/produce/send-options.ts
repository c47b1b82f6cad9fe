import type { OptionSet, OptionSetOf } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { CONDITION_NAMES, ID_NAMES, sameAdvice } from "../core/options/mistakes.ts";
import { signalOptions } from "../core/options/call-options.ts";
import type { AppendRequest, SendBatch } from "./producer-requests.ts";
import { NOT_FOR_PRODUCERS } from "./record-fields.ts";

const ANY = { kind: checkedLater("anything") };

/** A partition in a call's last argument holds for the records that name none. */
export interface CallPartition {
  readonly partition?: number;
}

const MISTAKES = {
  ...NOT_FOR_PRODUCERS,
  ...sameAdvice(ID_NAMES, 'give each record its own "id"'),
  ...sameAdvice(["key", "headers", "timestamp"], "it is a field of each record"),
  ...sameAdvice(["acks", "compression"], "it is an option of log.producer"),
};

/** The rules of the last argument of a call that sends records. */
export function lastArgument(owner: string): OptionSet {
  const set = signalOptions(owner, MISTAKES);
  return { ...set, rules: { ...set.rules, partition: ANY } };
}

/** The rules of the last argument of `send`. */
export const SEND_OPTIONS = lastArgument("send");

/** The same for `sendBatch`. */
export const SEND_BATCH_OPTIONS = lastArgument("sendBatch");

/** The same for `append`. */
export const PRODUCER_APPEND_OPTIONS: OptionSet = signalOptions("append", {
  ...MISTAKES,
  ...sameAdvice(CONDITION_NAMES, 'put "expectedOffset" into the first argument'),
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
  rules: { topic: ANY, partition: ANY, records: ANY },
  mistakes: { ...MISTAKES, signal: "pass it in the second argument" },
};

/** The rules of the first argument of `append`. */
export const APPEND_FIELDS: OptionSetOf<AppendRequest<unknown, unknown>> = {
  ...BATCH_FIELDS,
  owner: "append",
  rules: {
    ...BATCH_FIELDS.rules,
    expectedOffset: { kind: checkedLater("an offset"), isRequired: true },
  },
};
