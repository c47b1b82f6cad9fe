import { expect, it } from "vitest";
import { compressionBacklogText, largestTopicsText } from "./size-text.ts";

/** Topic `tN` stores N bytes on broker 1. Its plain sizes and broker 2 have the opposite order. */
const topics = [1, 2, 3, 4, 5, 6].map((n) => ({
  name: `t${n}`,
  isComplete: n !== 5,
  brokers: [
    { brokerId: 1, sizeBytes: 100 - n, storedBytes: n },
    { brokerId: 2, sizeBytes: 100 - n, storedBytes: 100 - n },
  ],
}));

it("names the five topics that are largest on that broker", () => {
  expect(largestTopicsText(1, { value: { topics, silentBrokers: [] } })).toBe(
    "the largest topics on the disk of broker 1: t6 (6 B), t5 (at least 5 B), t4 (4 B), t3 (3 B), t2 (2 B)",
  );
});

it("says that permissions limit the list", () => {
  const value = { topics: [], silentBrokers: [], hasHiddenTopics: true };
  expect(largestTopicsText(1, { value })).toMatch(/this user has permission to describe: none$/);
});

it("says why the topics are unknown", () => {
  const value = { topics, silentBrokers: [{ brokerId: 3, reason: "it is old" }] };
  expect(largestTopicsText(3, { value })).toMatch(/broker 3 are unknown: it is old$/);
  expect(largestTopicsText(3, { error: new Error("no answer") })).toMatch(/unknown: no answer$/);
});

it("says how much of a disk waits for compression, and why it does not shrink", () => {
  const textOf = (...shares) => {
    const all = shares.map((share) => ({ brokers: [{ brokerId: 1, storedBytes: 50, ...share }] }));
    return compressionBacklogText(1, { value: { topics: all, silentBrokers: [] } });
  };
  const [done, waiting] = [{ compressionBacklogBytes: 0 }, { compressionBacklogBytes: 40 }];
  const paused = { ...waiting, isCompressionPaused: true, compressionPauseReason: "the reason" };
  expect(textOf(done)).toBeUndefined();
  expect(textOf(waiting, paused)).toBe(
    "on the disk of broker 1, 80 B of the 100 B in topics wait for compression",
  );
  expect(textOf(done, paused, paused)).toMatch(/compression, which has paused; the reason$/);
});
