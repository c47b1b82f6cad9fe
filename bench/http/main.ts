/**
 * The CPU time of a send through the HTTP gateway, beside a bare HTTP server and the SDK's `send`:
 * `npm run bench -- http [--rounds 5] [--callers 64] [--records 30000]`.
 *
 * Three brokers, six partitions, and values of 200 bytes. Each caller waits for its answer before
 * it sends again. Linux only.
 */
import { Agent, request } from "node:http";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { RunningProgram, startStrata } from "../../test/kit/strata/strata-process.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import { CpuMeter } from "../process-cpu.ts";

const TOPIC = "http";
const WARM_ROUNDS = 3;
const VALUE = Buffer.from(JSON.stringify({ text: "x".repeat(189) }));

type Send = (key: string) => Promise<unknown>;

const options = toolOptions({ rounds: 5, callers: 64, records: 30_000 });
const agent = new Agent({ keepAlive: true });

/** Waits until a server has printed its address. */
async function sendsTo(server: RunningProgram): Promise<Send> {
  process.once("exit", () => server.child.kill());
  await server.says("}");
  const { hostname: host, port } = new URL(JSON.parse(server.stdout).url);
  return (key) =>
    new Promise((resolve, reject) => {
      const path = `/v1/topics/${TOPIC}/records?key=${key}`;
      const call = request({ host, port, path, agent, method: "POST" }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`status ${response.statusCode}`));
        response.resume().on("end", resolve);
      });
      call.on("error", reject).end(VALUE);
    });
}

async function measure(send: Send, server?: RunningProgram): Promise<Sample["measured"]> {
  const meters = [new CpuMeter(cluster.brokers), new CpuMeter(server ? [server.child] : [])];
  const read = () => Promise.all(meters.map(async (meter) => (await meter.read()).brokersSeconds));
  const [before, startMs] = [await read(), performance.now()];
  let count = 0;
  const caller = async (): Promise<void> => {
    while (count < options.records) await send(`key-${count++ % 10_000}`);
  };
  await Promise.all(Array.from({ length: options.callers }, caller));
  const seconds = (performance.now() - startMs) / 1_000;
  const [brokers = 0, own = 0] = (await read()).map((now, at) => now - (before[at] ?? 0));
  return {
    "records per second": options.records / seconds,
    "HTTP server, µs per record": (1e6 * own) / options.records,
    "brokers, µs per record": (1e6 * brokers) / options.records,
  };
}

await using cluster = await ProcessCluster.start({ brokers: 3, settings: PRODUCTION_SETTINGS });
const brokers = cluster.brokers.map(({ address }) => address);
await using log = connect({ brokers });
await log.admin().createTopic({ name: TOPIC, partitions: 6 });
const producer = log.producer();
const gateway = startStrata(["http", "--port", "0", "--brokers", brokers.join()]);
const bareProgram = join(import.meta.dirname, "bare-server.ts");
const bare = new RunningProgram(process.execPath, [bareProgram]);
const sides = [
  { target: "gateway", send: await sendsTo(gateway), server: gateway },
  { target: "node:http", send: await sendsTo(bare), server: bare },
  { target: "SDK", send: (key: string) => producer.send({ topic: TOPIC, key, value: VALUE }) },
];
const samples: Sample[] = [];
for (let round = 0; round < WARM_ROUNDS + options.rounds; round++) {
  for (const { target, send, server } of sides) {
    const measured = await measure(send, server);
    if (round >= WARM_ROUNDS) samples.push({ target, measured });
  }
}
console.log(comparison(samples));
for (const server of [gateway, bare]) server.child.kill();
