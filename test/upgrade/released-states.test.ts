// The SDK of a release and this one take turns with the states of a transform, on either's brokers.
import { connect, type Stratalog } from "@stratalog/client";
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const KEYS = ["ann", "bob", "cy", "di", "ed", "flo"];
const PAIRS = RELEASES.flatMap(({ version }) => {
  const old = releasedProgram(version, `the states of ${version}`) ?? "";
  return [false, true].map((isBrokerOld) => {
    const name = `the states of ${version} on ${isBrokerOld ? "its own" : "this"} broker`;
    return { name, old, isBrokerOld };
  });
});

/** Adds up the numbers of each key. A 0 changes no state. */
function start(log: Stratalog, topics: readonly string[]) {
  const [group] = topics;
  const consumer = log.consumer({ group, topics, assignor: "range", from: "earliest" });
  const running = consumer.transform({
    states: { topic: `${group}-states` },
    handler: (record, { states }) => {
      if (record.json() !== 0) states.set("n", (states.get("n") ?? 0) + record.json());
    },
  });
  running.catch(() => {});
  return { consumer, running, [Symbol.asyncDispose]: () => consumer.close() };
}

describe.for(PAIRS)("$name", ({ old, isBrokerOld }) => {
  describe.skipIf(old === "")("go on", () => {
    let cluster: ProcessCluster;
    let released: Stratalog;
    let log: Stratalog;

    beforeAll(async () => {
      cluster = await ProcessCluster.create({ brokers: 1 });
      cluster.broker(1).program = isBrokerOld ? old : STRATA;
      await cluster.startAll();
      released = releasedClient(old, cluster.addresses);
      log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
    });

    afterAll(async () => {
      await Promise.all([released?.close(), log?.close()]);
      await cluster[Symbol.asyncDispose]();
    });

    async function create(...topics: string[]): Promise<string[]> {
      for (const name of topics) await log.admin().createTopic({ name, partitions: 2 });
      return topics;
    }

    async function send(topics: readonly string[], value: number): Promise<void> {
      const records = KEYS.map((key) => ({ key, value }));
      for (const topic of topics) await log.producer().sendBatch({ topic, records });
    }

    /** Sends each value to every key of the topics, and waits until the instances have committed it. */
    async function handle(instances, topics: readonly string[], ...values: number[]) {
      for (const value of values) {
        await send(topics, value);
        const waits = topics.map((topic) =>
          log.admin().waitForGroup(topics[0], { topic, to: "end" }),
        );
        await Promise.race([...instances.map(({ running }) => running), Promise.all(waits)]);
      }
    }

    async function run(sdk: Stratalog, topics: readonly string[], ...values: number[]) {
      await using instance = start(sdk, topics);
      await handle([instance], topics, ...values);
    }

    /** A view of the released SDK shows the totals and nothing else, even if it knows no tombstones. */
    async function expectTotals(group: string, total: number): Promise<void> {
      const fold = (_state, record) => record.json();
      const view = await released.materialize({ topic: `${group}-states`, fold });
      const expected = KEYS.map((key) => [JSON.stringify([key, "n"]), total]);
      expect(new Map(view.entries())).toEqual(new Map(expected));
    }

    it("through an upgrade, with instances of both, and through a rollback", async () => {
      const topics = await create("sales", "refunds");
      await run(released, topics, 1, 0);
      await run(log, topics, 0, 2, 0);
      {
        await using first = start(released, topics);
        await using second = start(log, topics);
        const owners = async () =>
          new Set((await log.admin().groupLag("sales")).map(({ memberId }) => memberId ?? ""));
        await expect.poll(async () => (await owners()).difference(new Set([""])).size).toBe(2);
        await handle([first, second], topics, 4, 0);
      }
      await run(released, topics, 8, 0);
      await run(log, topics, 16);
      await expectTotals("sales", 2 * 31);
    });

    it("with a further input", async () => {
      const topics = await create("orders", "returns");
      await run(released, ["orders"], 1, 0);
      await send(["returns"], 10);
      await run(log, topics, 2);
      await expectTotals("orders", 1 + 10 + 2 * 2);
    });

    it("at the offsets that the error names once their group was deleted", async () => {
      const topics = await create("trips");
      await run(released, topics, 1, 2);
      await log.admin().deleteGroup("trips");
      {
        await using refused = start(log, topics);
        const { details, message } = await refused.running.catch((error) => error);
        expect(message).toContain("If trips was deleted and created again");
        await refused.consumer.close();
        await log.admin().commitOffsets("trips", JSON.parse(details.offsets));
      }
      await run(log, topics, 0);
      await run(released, topics, 4);
      await expectTotals("trips", 7);
    });

    if (!isBrokerOld)
      it("after a skip, and then in the released SDK again", async () => {
        const topics = await create("usage");
        await run(released, topics, 1);
        await send(topics, 100);
        await released.admin().resetOffsets("usage", { to: "latest" });
        await run(log, topics, 0);
        await run(released, topics, 2);
        await expectTotals("usage", 3);
      });
  });
});
