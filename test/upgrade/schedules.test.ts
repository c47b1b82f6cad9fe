import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test, vi } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { runStrata } from "../kit/strata/in-process-strata.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { eventually } from "../kit/waits/eventually.ts";

const TICK = { name: "tick", everyMs: 1_000 };
const REFUSAL = {
  code: "UNSUPPORTED_VERSION",
  message: expect.stringContaining("feature level 4"),
};

const old = releasedProgram("0.3.0", "schedules on 0.3.0") ?? "";

test.skipIf(old === "")(
  "schedules are refused until the upgrade from 0.3.0 is finished",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    const broker = cluster.broker(1);
    for (const program of [old, STRATA]) {
      if (broker.isRunning) await broker.stop();
      broker.program = program;
      await broker.start();
      await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
      await log.admin().createQueue({ name: "ticks", ifNotExists: true });
      const queue = log.queue({ name: "ticks" });
      await expect(queue.schedule(TICK)).rejects.toMatchObject(REFUSAL);
      await expect(queue.schedules()).rejects.toMatchObject(REFUSAL);
      await expect(queue.unschedule("tick")).rejects.toMatchObject(REFUSAL);
      const described = await runStrata("queue describe ticks", {
        STRATALOG_BROKERS: broker.address,
      });
      expect(described).toMatchObject({ code: 0, stderr: "" });
    }

    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    await log.admin().changeUpgrade("finish");
    const queue = log.queue({ name: "ticks" });
    expect(await queue.schedules()).toEqual([]);
    await queue.schedule(TICK);
    await eventually("the schedule adds a job", async () => (await queue.counts()).waiting === 1);
  },
);

const lenient = releasedProgram("0.4.0", "schedules of 0.4.0") ?? "";

test.skipIf(lenient === "")(
  "schedules of 0.4.0 keep firing although their zone or pattern is now refused",
  async () => {
    const schedules = [
      { name: "pattern", cron: "* * * * ? *" },
      { name: "zone", cron: "* * * * * *", timeZone: "BST" },
    ];
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    const broker = cluster.broker(1);
    broker.program = lenient;
    await broker.start();
    const warn = vi.fn();
    const logger = { debug() {}, info() {}, warn, error() {}, child: () => logger };
    await using log = connect({ brokers: cluster.addresses, logger });
    await log.admin().createQueue({ name: "ticks" });
    const queue = log.queue({ name: "ticks" });
    for (const schedule of schedules) await queue.schedule(schedule);
    await broker.stop();
    broker.program = STRATA;
    await broker.start();
    await queue.work({ handler: () => {} });

    for (const finishes of [false, true]) {
      if (finishes) await log.admin().changeUpgrade("finish");
      const before = await queue.schedules();
      expect(before).toMatchObject(schedules);
      await eventually("both schedules add jobs", async () => {
        const now = await queue.schedules();
        return before.every(({ runCount }, at) => now[at]!.runCount > runCount);
      });
      for (const schedule of schedules) {
        await queue.schedule({ ...schedule, value: { finishes } });
        await expect(queue.schedule({ ...schedule, name: "new" })).rejects.toMatchObject({
          code: "INVALID_REQUEST",
        });
      }
    }
    expect(JSON.stringify(warn.mock.calls)).toMatch(/EventBridge.*Asia\/Dhaka/);
  },
);
