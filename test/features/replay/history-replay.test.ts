// Real histories with a ground truth from outside: replayed to each mark by offset and by
// time, and folded by resumed views, they equal git's trees, through 1, 3 and 48 partitions.
import { join } from "node:path";
import { readBundledHistory, readEventFile } from "@stratalog/cli";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { historyDifferences } from "../../kit/observers/history-differences.ts";
import { canRun, outsideFolder } from "../../kit/skips.ts";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

const data = outsideFolder("TEST_HISTORIES");
const hasData = canRun({
  need: "data",
  isMet: data !== undefined,
  name: "replays of other projects' histories",
  reason: "TEST_HISTORIES names no folder",
});

describe("a history in a log", () => {
  it.each([1, 3, 48])("comes back as git has it, of this repository, by %i", async (partitions) => {
    expect(await historyDifferences(log, await readBundledHistory(), partitions)).toEqual([]);
  });

  describe.skipIf(!hasData)("of another project", () => {
    it.each([1, 3, 48])("comes back as git has it, through %i partitions", async (partitions) => {
      const history = await readEventFile(join(data!, "kafkajs.jsonl"));
      expect(history.marks).toHaveLength(4);
      expect(await historyDifferences(log, history, partitions)).toEqual([]);
    });
  });
});
