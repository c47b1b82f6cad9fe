import type { QueueThrottle } from "@stratalog/client";

const NOTES = { rate: "at its rate limit", maxRunning: "at max-running", held: "held" } as const;

/** A queue's state in a few words. */
export function throttleNote({ reason, untilMs }: QueueThrottle): string {
  if (untilMs === undefined) return NOTES[reason];
  return `${NOTES[reason]} until ${new Date(untilMs).toISOString().replace(/\.\d+/, "")}`;
}

/** What the waiting jobs of a throttled queue wait for. */
export const THROTTLE_WAITS: Readonly<Record<QueueThrottle["reason"], string>> = {
  rate: "the rate limit",
  maxRunning: "a running job to finish",
  held: "a worker's hold to end, or a resume",
};
