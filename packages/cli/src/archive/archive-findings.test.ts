import { expect, it } from "vitest";
import { archiveFindings, backupDangers } from "./archive-findings.ts";

const store = (brokerId, overrides = {}) => {
  return { brokerId, url: "s3://b", isUsable: true, answerMs: 5, ...overrides };
};
const NONE = { url: undefined, isUsable: false };
const findings = (brokers, ...partitions) =>
  archiveFindings({
    brokers,
    silentBrokers: [],
    topics: partitions.map((overrides, at) => ({
      name: `t${at}`,
      partitionCount: 1,
      partitions: [
        { partition: 0, localBytes: 0, pendingBytes: 100, pendingMs: 6e5, ...overrides },
      ],
    })),
  });

it("a cluster without an archive, or with a working one, has no finding", () => {
  expect(findings([store(1, NONE)])).toEqual({ problems: [], warnings: [] });
  expect(findings([store(1)], {})).toEqual({ problems: [], warnings: [] });
});

it("an outage is named once, with what waits", () => {
  const down = { isUsable: false, trouble: "no answer" };
  const failing = { trouble: "no answer", isOverdue: true };
  expect(findings([store(1, down), store(2, down)], failing, failing).problems).toEqual([
    "the archive fails on brokers 1, 2: no answer",
    "uploads of t0/0, t1/0 are overdue: 200 B wait, for up to 10 min; they stay on the disks",
  ]);
});

it("a failed backup does not hide a partition's trouble", () => {
  const missing = { trouble: "the archive has no object with offset 4" };
  expect(findings([store(1, { trouble: "no backup" })], missing).problems).toEqual([
    "the archive fails on broker 1: no backup",
    expect.stringMatching(/^t0\/0: .* offset 4; `strata archive verify t0 --deep`/),
  ]);
});

it("a broker without a store holds up no rolling restart, until a topic is archived", () => {
  const brokers = [store(1), store(2, NONE)];
  const line = "no archive on broker 2: set remote.storage.url on every broker";
  expect(findings(brokers)).toEqual({ problems: [], warnings: [line] });
  expect(findings(brokers, {})).toEqual({ problems: [line], warnings: [] });
});

it("a slow store and paused uploads are warnings", () => {
  expect(findings([store(1, { answerMs: 4_000 })], { isPaused: true })).toEqual({
    problems: [],
    warnings: [expect.stringContaining("waited 4.0 s"), expect.stringContaining("t0 are paused")],
  });
});

it("overdue uploads can count as a warning, and their cause stays a problem", () => {
  const partitions = [{ partition: 0, pendingBytes: 100, pendingMs: 6e5, isOverdue: true }];
  const of = (broker) =>
    archiveFindings({ brokers: [broker], topics: [{ name: "t", partitions }] }, "warnings");
  expect(of(store(1))).toEqual({ problems: [], warnings: [expect.stringContaining("overdue")] });
  expect(of(store(1, { trouble: "no answer" })).problems).toHaveLength(1);
});

it("overdue uploads are named with their own reasons", () => {
  const overdue = { partition: 0, pendingBytes: 100, pendingMs: 6e5, isOverdue: true };
  const topics = ["a", "b"].map((name) => ({
    name,
    partitions: [{ ...overdue, overdueReason: `reason ${name}` }],
  }));
  expect(archiveFindings({ brokers: [store(1)], topics }, "warnings").warnings).toEqual([
    expect.stringMatching(/of a\/0 are overdue.*reason a$/),
    expect.stringMatching(/of b\/0 are overdue.*reason b$/),
  ]);
});

it("an older store without a default is a danger only once every broker says so", () => {
  const dangers = (...brokers) => backupDangers({ brokers, silentBrokers: [], topics: [] });
  const undecided = { needsDefault: true };
  expect(dangers(store(1, undecided), store(2))).toEqual([]);
  expect(findings([store(1, undecided), store(2)]).warnings).toEqual([
    expect.stringContaining("not set on broker 1"),
  ]);
  expect(dangers(store(1, undecided), store(2, undecided))).toEqual([
    expect.stringContaining("set remote.storage.default"),
  ]);
});

it("a broker that has yet to get the store does not stop the restart that brings it", () => {
  const brokers = [store(1), store(2, NONE)];
  const topics = [{ name: "t", partitions: [{ isWhole: true }] }];
  expect(findings(brokers, { isWhole: true }).problems).toEqual([]);
  expect(backupDangers({ brokers, silentBrokers: [], topics })).toEqual([
    "no archive on broker 2: set remote.storage.url on every broker",
  ]);
});
