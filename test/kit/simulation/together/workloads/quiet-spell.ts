import type { Workload } from "../../runner/simulation.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** Long enough for a retention of one second to empty a topic. */
export const QUIET_SPELL_MS = 8_000;

/** Whether a quiet spell can empty a topic. */
export function expiresSoon(topic: SharedTopic): boolean {
  return topic.config["retention.ms"] === "1000";
}

/**
 * Pauses all writers during the faults, until their topic has lost its last record. They then go on
 * with their offsets, sequence numbers and unanswered batches.
 */
export const quietSpell: Workload<SharedTopic> = {
  open: ({ world, clients }) => {
    const pause = async (): Promise<void> => {
      await world.sleep(300 + world.dice.below(700));
      for (const client of clients) if (!client.isLasting) client.pause(QUIET_SPELL_MS);
    };
    return { start: () => world.spawn(pause()) };
  },
};
