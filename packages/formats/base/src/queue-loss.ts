import type { QueueSetting } from "./queue-settings.ts";

/** How much a value keeps. A change that lowers this number causes the loss. */
const LOSS_RULES: Partial<
  Record<
    QueueSetting["option"],
    { readonly kept: (value: unknown) => number; readonly loss: string }
  >
> = {
  holdsRecords: { kept: Number, loss: "retention may delete unfinished jobs" },
  keepDeadMs: { kept: (value) => Number(value ?? Infinity), loss: "older dead jobs are deleted" },
  keepResultsMs: { kept: (value) => Number(value ?? 0), loss: "stored results are deleted" },
};

/** What the change of a queue's setting loses, if anything. */
export function queueLoss(
  option: QueueSetting["option"],
  before: unknown,
  after: unknown,
): string | undefined {
  const rule = LOSS_RULES[option];
  return rule !== undefined && rule.kept(after) < rule.kept(before) ? rule.loss : undefined;
}

/** What is lost when a topic with `removeDone` gets the first queue that holds its records. */
export function firstHolderLoss(topic: string): string {
  return `topic ${topic} has removeDone, so the records that this queue does not need are deleted`;
}
