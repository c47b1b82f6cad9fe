import { SeededRandom } from "@stratalog/base";
import { emptyImage, handleControllerCommand, replayMetadata } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { WatchedClock } from "../clock/watched-clock.ts";
import { RetentionGrace } from "./retention-grace.ts";

const HOUR_MS = 3_600_000;
const START_MS = 1_800_000_000_000;

it.each([
  ["is right", START_MS, 0],
  ["jumps ahead", START_MS, 100 * HOUR_MS],
  ["is set back", START_MS, -100 * HOUR_MS],
  ["has dated the migration far ahead", START_MS + 1_000 * HOUR_MS, 0],
])("the grace lasts a day when the wall clock %s", (_, nowMs, jumpMs) => {
  const time = { passedMs: 0, startMs: START_MS };
  const clock = new WatchedClock({
    monotonicMs: () => time.passedMs,
    wallMs: () => time.startMs + time.passedMs,
  });
  const command = { type: "migrate", level: 11, nowMs } as const;
  const { records } = handleControllerCommand(emptyImage(), command, {
    random: new SeededRandom(1),
  });
  const grace = new RetentionGrace({ image: records.reduce(replayMetadata, emptyImage()) }, clock);
  expect(grace.recentMigrationMs()).toBe(nowMs);
  time.startMs += jumpMs;
  time.passedMs = 23.9 * HOUR_MS;
  expect(grace.recentMigrationMs()).toBe(nowMs);
  time.passedMs = 24 * HOUR_MS;
  expect(grace.recentMigrationMs()).toBeUndefined();
});
