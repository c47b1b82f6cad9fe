// A proxy's faults, without an outside program.
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { it, type TestContext } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FaultyProxy } from "../../kit/faults/faulty-proxy.ts";
import { LAST_RELEASE, releasedProgram } from "../../kit/repository/releases.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { type Feature, startService } from "./running-service.ts";

async function startBehindProxy(
  { onTestFinished }: TestContext,
  program: string,
  features?: readonly Feature[],
) {
  const proxy = await FaultyProxy.start();
  onTestFinished(() => proxy.close());
  const settings = { "listeners.client.advertised.port": proxy.port };
  const cluster = await ProcessCluster.create({ brokers: 1, settings });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const broker = cluster.broker(1);
  broker.program = program;
  proxy.target = broker.plan.clientPort;
  await broker.start();
  const log = connect({ brokers: [`127.0.0.1:${proxy.port}`], logger: silentLogger });
  onTestFinished(() => log.close({ timeoutMs: 1_000 }).catch(() => {}));
  const expectRound = await startService({ writer: log, reader: log }, features);
  await expectRound("start");
  return { proxy, broker, expectRound };
}

it("no HTTP status ends a consumer, view, transform, worker or wait", async (context) => {
  const { proxy, expectRound } = await startBehindProxy(context, STRATA);
  for (const status of [404, 500, 503]) {
    proxy.refusedCount = 0;
    proxy.status = status;
    proxy.hangUp();
    await eventually("each feature has tried several times", () => proxy.refusedCount > 40);
    proxy.status = undefined;
    await expectRound(`status ${status}`);
  }
});

it.concurrent.for<[string, string | undefined, Feature[]]>([
  ["this version", STRATA, ["worker", "transform", "wait"]],
  [
    LAST_RELEASE.version,
    releasedProgram(LAST_RELEASE.version, "a proxy before a released broker"),
    ["worker"],
  ],
])(
  "readers notice streams that a killed broker of %s has left at a proxy",
  async ([, program, features], context) => {
    const setup = await startBehindProxy(context, program ?? context.skip(), features);
    await setup.broker.kill();
    await setup.broker.start();
    await setup.expectRound("restart");
  },
);
