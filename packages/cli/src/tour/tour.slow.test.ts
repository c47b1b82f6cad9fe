import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineClock } from "@stratalog/base";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { FileEvent } from "../history/file-event.ts";
import type { History } from "../history/history.ts";
import { OrderGenerator } from "../orders/order-generator.ts";
import { AckLedger } from "./ack-ledger.ts";
import { DeliveryLedger } from "./delivery-ledger.ts";
import { runSteps } from "./run-tour.ts";
import { stepGroup } from "./step-group.ts";
import { stepHistory } from "./step-history.ts";
import { runDifferences } from "./step-queue.ts";
import { stepReplay } from "./step-replay.ts";
import { checkGroup } from "./step-restart.ts";
import { stepStream } from "./step-stream.ts";
import type { TourContext } from "./tour-context.ts";
import { TourReport } from "./tour-report.ts";

const blob = "b".repeat(40);
const events = Array.from({ length: 50 }, (_, seq): FileEvent => {
  const about = { seq, repo: "r", commit: "c", time: 1000 + seq, path: `file-${seq % 40}` };
  return { ...about, type: seq < 40 ? "FileAdded" : "FileModified", mode: "100644", blob };
});
const tree = Array.from({ length: 40 }, (_, i) => `file-${i}`)
  .toSorted()
  .map((path) => `100644\t${blob}\t${path}\n`)
  .join("");

function history(mark: string): History {
  return { source: "a test", name: "t", events, marks: [{ endSeq: 50, tree: mark, source: "it" }] };
}

function reportTo(lines: string[]): TourReport {
  const output = {
    line: (text: string) => lines.push(text),
    note: () => {},
    fields: () => {},
    progress: () => {},
  };
  return new TourReport(output, 9);
}

describe("the tour", () => {
  const lines: string[] = [];
  let folder: string;
  let cluster: TestCluster;
  let tour: TourContext;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "stratalog-tour-"));
    cluster = await startTestCluster({ brokers: 3 });
    const log = cluster.connect();
    tour = {
      log,
      producer: log.producer(),
      cluster: {
        brokerIds: cluster.brokerIds,
        connect: (clientId) => cluster.connect({ clientId }),
        kill: (id) => cluster.killBroker(id),
        restart: (id) => cluster.startBroker(id),
      },
      plan: {
        ordersTopic: "orders",
        historyTopic: "history",
        group: "billing",
        queue: "receipts",
        partitionCount: 6,
        orderCount: 2000,
        loadPerSecond: 1000,
        treeFolder: folder,
        history: history(tree),
      },
      report: reportTo(lines),
      generator: new OrderGenerator(11),
      acks: new AckLedger(),
      deliveries: new DeliveryLedger(),
      signal: new AbortController().signal,
      startMs: machineClock.monotonicMs(),
    };
    await runSteps(tour);
  });

  afterAll(async () => {
    await tour.log.close();
    await cluster.stop();
    await rm(folder, { recursive: true });
  });

  /** Takes a step again after a change; resolves to the comparisons that failed. */
  async function failures(
    step: (context: TourContext) => Promise<void>,
    change: Partial<TourContext> = {},
  ): Promise<readonly string[]> {
    const said: string[] = [];
    await step({ ...tour, ...change, report: reportTo(said) });
    return said.filter((line) => line.startsWith("  NOT "));
  }

  it("takes nine steps, and every comparison holds", async () => {
    expect(tour.report.failedCount).toBe(0);
    expect(tour.report.heldCount).toBe(10);
    expect(lines.join("\n")).toContain("[7/9] real history: 50 file changes");
    expect(await readFile(join(folder, "tree-at-50.tsv"), "utf8")).toBe(tree);
  });

  it("kills a broker that leads as many partitions as any, and measures the gap", () => {
    expect(lines.join("\n")).toMatch(/broker [23] leads [1-6] of 6 partitions/);
    const gap = tour.report.figures.find(({ name }) => name.includes("longest gap"));
    expect(gap?.value).toMatch(/^[\d.]+ m?s \(partition \d\)$/);
  });

  it("gets records to both members when none is left to read", async () => {
    const plan = { ...tour.plan, ordersTopic: "quiet", group: "quiet" };
    await tour.log.admin().createTopic({ name: "quiet", partitions: plan.partitionCount });
    const deliveries = new DeliveryLedger();
    const fresh = { plan, deliveries, acks: new AckLedger(), generator: new OrderGenerator(11) };
    expect(await failures(async (each) => (await stepGroup(each)).leave(), fresh)).toEqual([]);
    for (const name of ["anna", "bert"]) expect(deliveries.countOf(name)).toBeGreaterThan(0);
  });

  it("notices a tree that is not git's", async () => {
    const plan = {
      ...tour.plan,
      historyTopic: "other",
      history: history(tree.replace("-7", "-8")),
    };
    expect(await failures(stepHistory, { plan })).toEqual([
      "  NOT 40 files after 50 changes match it",
    ]);
  });

  it("notices a change too many in a file's history", async () => {
    expect(lines.join("\n")).toMatch(/by its key: file-0\n.*\n +2 of 50 changes read/);
    await tour.producer.send({ topic: "history", key: "file-0", value: events[0] });
    expect(await failures(stepStream)).toHaveLength(1);
  });

  it("notices jobs that run out of order, early, twice or never", () => {
    const runs = ["a", "refund", "reminder", "a", "no-address"].map((job) => ({ job, wallMs: 9 }));
    expect(runDifferences(runs, { receipts: ["a", "b"], dueMs: 10 })).toEqual([
      "a went first",
      "the reminder ran early",
      "a ran 2 times",
      "b ran 0 times",
      "no-address ran 1 times",
    ]);
  });

  it("notices records that a group skips, or does not commit", async () => {
    expect(await failures(checkGroup)).toEqual([]);
    const deliveries = new DeliveryLedger();
    deliveries.note("anna", { partition: 0, offset: 1n });
    expect(await failures(checkGroup, { deliveries })).toHaveLength(1);
    const acks = new AckLedger();
    expect(await failures(checkGroup, { acks })).toHaveLength(1);
  });

  it("notices an acknowledged record that is not there, and one that is there twice", async () => {
    expect(await failures(stepReplay)).toEqual([]);
    const { acks, generator, plan, producer } = tour;
    const lost = { partition: 0, offset: 1_000_000n };
    acks.note(generator.eventCount, lost, machineClock.monotonicMs());
    const isMisplaced = expect.stringMatching(/NOT every one of .* is at its offset, once$/);
    expect(await failures(stepReplay)).toEqual([isMisplaced]);
    for await (const { key, value, partition } of tour.log.replay({ topic: plan.ordersTopic })) {
      await producer.send({ topic: plan.ordersTopic, key, value, partition });
      break;
    }
    const isWrong = expect.stringMatching(
      /NOT all .* orders match the state that the generator expects$/,
    );
    expect(await failures(stepReplay)).toEqual(expect.arrayContaining([isMisplaced, isWrong]));
  });
});

describe("AckLedger", () => {
  it("counts the time to the first acknowledgement, between them and since the last", () => {
    const acks = new AckLedger();
    acks.watch(2, 0);
    acks.note(0, { partition: 0, offset: 0n }, 10);
    acks.note(1, { partition: 1, offset: 0n }, 40);
    expect(acks.allAckedAfter(10)).toBe(false);
    expect(acks.longestGap(45)).toEqual({ durationMs: 40, partition: 1 });
    expect(acks.longestGap(100)).toEqual({ durationMs: 90, partition: 0 });
    expect(() => acks.note(1, { partition: 1, offset: 1n }, 50)).toThrow("acknowledged twice");
  });
});
