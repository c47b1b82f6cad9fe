import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram("0.4.0", "outcomes of jobs during an upgrade from 0.4.0") ?? "";
const REFUSED = { code: "UNSUPPORTED_VERSION", message: expect.stringContaining("level 5") };

it.skipIf(OLD === "")(
  "outcomes begin at level 5, and 0.4.0 opens the data until then",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    const broker = cluster.broker(1);
    const restartAs = async (program: string): Promise<void> => {
      await broker.stop();
      broker.program = program;
      await cluster.startAll();
    };
    broker.program = OLD;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses });
    await log.admin().createQueue({ name: "mail" });
    const queue = log.queue({ name: "mail" });
    const jobs = await queue.addBatch([0, 1, 2, 3, 4].map((value) => ({ value })));
    for (const [at, next] of [STRATA, OLD, STRATA].entries()) {
      await expect(queue.wait(jobs[at])).rejects.toMatchObject(REFUSED);
      await queue.cancel(jobs[at]);
      expect(await queue.get(jobs[at])).toMatchObject({ state: "finished", outcome: "unknown" });
      await restartAs(next);
    }

    await queue.counts();
    await log.admin().changeUpgrade("finish");
    await queue.cancel(jobs[3]);
    const outcomes = () => Promise.all(jobs.map(async (job) => (await queue.wait(job)).outcome));
    const acrossRestart = outcomes();
    await queue.wait(jobs[3]);
    await restartAs(STRATA);
    await queue.work({ handler: () => {} });
    const expected = ["unknown", "unknown", "unknown", "cancelled", "done"];
    expect([await acrossRestart, await outcomes()]).toEqual([expected, expected]);
  },
);
