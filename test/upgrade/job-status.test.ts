import { deferred, silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram("0.3.0", "get, progress and abort during an upgrade from 0.3.0") ?? "";
const REFUSED = { code: "UNSUPPORTED_VERSION", message: expect.stringContaining("level 4") };

async function expectRefusals(brokers: string[], name: string): Promise<void> {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  await using log = connect({ brokers, logger });
  await log.admin().createQueue({ name });
  const queue = log.queue({ name });
  const added = await queue.add({ key: "k", value: 1 });
  await expect(queue.get(added)).rejects.toMatchObject(REFUSED);
  await expect(queue.cancel({ key: "k" })).rejects.toMatchObject(REFUSED);
  await expect(queue.cancel(added, { abort: true })).rejects.toMatchObject(REFUSED);
  expect(await queue.cancel(added.address, { dryRun: true })).toBe("cancelled");
  await queue.work({ handler: (job) => job.progress(1) });
  await expect.poll(() => warnings.join()).toContain("job.progress needs feature level 4");
  await expect.poll(() => queue.peek()).toEqual([]);
}

it.skipIf(OLD === "")(
  "get, progress and abort wait for level 4, and older workers cope",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    const broker = cluster.broker(1);
    broker.program = OLD;
    await cluster.startAll();
    await expectRefusals(cluster.addresses, "before");
    await broker.stop();
    broker.program = STRATA;
    await cluster.startAll();
    await expectRefusals(cluster.addresses, "mail");
    await using log = connect({ brokers: cluster.addresses });
    await log.admin().changeUpgrade("finish");

    await using released = await releasedClient(OLD, cluster.addresses);
    const [queue, gate] = [log.queue({ name: "mail" }), deferred<void>()];
    const attempts: number[] = [];
    await released.queue({ name: "mail" }).work({
      handler: async (job) => {
        attempts.push(job.attempt);
        await gate.promise;
        await job.retry({ delayMs: 0 });
      },
    });
    const added = await queue.add({ value: 2 });
    await expect.poll(() => attempts).toEqual([1]);
    expect(await queue.cancel(added, { abort: true })).toBe("aborted");
    gate.resolve();
    await expect.poll(() => queue.get(added)).toMatchObject({ state: "finished" });
    expect(attempts).toEqual([1]);
  },
);
