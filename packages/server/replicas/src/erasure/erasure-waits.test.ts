import { brokerId, replicaNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import { erasureWaits } from "./erasure-waits.ts";

const replicaOn = (broker: number, replicaEpoch = 1) =>
  replicaNumber({ brokerId: brokerId(broker), replicaEpoch });
const EMPTY = {
  brokers: [1, 2, 3],
  placed: [1, 2].map((one) => replicaOn(one)),
  running: [],
  paths: [],
  isInWal: false,
};
const hosting = (broker: number, changes = {}) => {
  const running = {
    replica: replicaOn(broker),
    erasedOffset: 8,
    isDamaged: false,
    state: "is erasing",
  };
  return { ...EMPTY, running: [{ ...running, ...changes }] };
};
const messagesWith = (changes: object, offset = 7) => {
  const answers = Object.entries({ 1: hosting(1), 2: hosting(2), 3: EMPTY, ...changes });
  const byBroker = new Map(answers.map(([broker, answer]) => [Number(broker), answer]));
  return erasureWaits(offset, byBroker).map(({ message }) => message);
};

test("a mark below every replica's erased offset waits for nothing", () => {
  expect(messagesWith({})).toEqual([]);
  expect(messagesWith({}, 8)).toHaveLength(2);
});

test.each([
  [{ 2: hosting(2, { erasedOffset: 7 }) }, "the replica on broker 2 is erasing"],
  [{ 2: hosting(2, { isDamaged: true }) }, "the replica on broker 2 is being repaired"],
  [{ 2: EMPTY }, "the replica on broker 2 is being copied or opened"],
  [{ 3: "it is down" }, "broker 3 cannot confirm: it is down"],
  [
    { 3: { ...EMPTY, paths: ["groups/4-1"] } },
    "broker 3 still has groups/4-1 in its data directory",
  ],
  [{ 3: { ...EMPTY, isInWal: true } }, "broker 3 has not replaced its write-ahead log yet"],
  // Another broker's metadata is newer than the asker's.
  [{ 2: { ...hosting(2), brokers: [4] } }, "broker 4 cannot confirm: it has just joined"],
  [
    { 2: { ...hosting(2), placed: [replicaOn(1, 2)] } },
    "the replica on broker 1 is being copied or opened",
  ],
])("a mark waits: %#", (changes, message) => {
  expect(messagesWith(changes)).toEqual([message]);
});

test("brokers that know nothing of a partition confirm nothing", () => {
  const unaware = { ...EMPTY, placed: [] };
  expect(messagesWith({ 1: unaware, 2: unaware, 3: unaware })).toEqual([
    "no replica of the partition runs",
  ]);
});
