/**
 * What the web console costs: the time to its first rows, and the brokers' processor time for each
 * record while clients repeat the requests that Chromium made for an open page. Windows with and
 * without the clients alternate under the canonical load. Linux only. Exits with 1 on an
 * election or a refused request while pages are open.
 *
 *   npm run bench -- console [options]
 *   --page PATH   the open page, as it stands after "#/" (the cluster map)
 *   --clients N   (20)
 *   --pairs N     pairs of windows (30)
 */
import { Agent, request } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";
import { toolOptions } from "../scripts/tool-options.ts";
import { launchChromium } from "../test/kit/browser/chromium.ts";
import { seedShop } from "../test/kit/loads/sample-shop.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { produceLoad } from "./canonical/produce-load.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { percentilesOf } from "./canonical/task.ts";
import { CpuMeter } from "./process-cpu.ts";

const MIB = 1024 * 1024;
/** Several intervals of a page that is merely open. */
const RECORDING_MS = 30_000;
const LOAD = { topic: "load", valueBytes: 1_024, totalBytes: 64 * MIB };
const HEADERS = { "content-type": "application/json", "stratalog-console": "1" };
const ROW_WATCH = `window.firstRowMs = new Promise((resolve) => {
  const look = () => document.querySelector("[role=cell]") && requestAnimationFrame(() => resolve(performance.now()));
  new MutationObserver(look).observe(document, { childList: true, subtree: true });
})`;

const options = toolOptions({ page: "", clients: 20, pairs: 30 });
await using cluster = await ProcessCluster.start({
  brokers: 3,
  settings: PRODUCTION_SETTINGS,
});
await using log = connect({ brokers: cluster.addresses });
const url = `http://127.0.0.1:${cluster.broker(1).plan.httpPort}/`;
const meter = new CpuMeter(cluster.brokers);
const agent = new Agent({ keepAlive: true, maxSockets: options.clients });
const recorded: { readonly url: string; readonly body: string | undefined }[] = [];
let sentCount = 0;
let failedCount = 0;

async function useBrowser(): Promise<void> {
  await using browser = await launchChromium();
  const times: number[] = [];
  for (let run = 0; run < 9; run++) {
    await using page = await browser.newPage();
    await page.addInitScript(ROW_WATCH);
    // The browser is still busy with the start of a new profile's processes.
    await delay(700);
    await page.goto(`${url}#/topics/orders`);
    times.push(Math.round(await page.evaluate("firstRowMs")));
  }
  console.log(
    `first rows with an empty cache: median ${percentilesOf(times).p50} ms of ${times.join(", ")}`,
  );
  if (options.pairs === 0) return;
  const page = await browser.newPage();
  await page.goto(`${url}#/${options.page}`);
  await delay(1_500);
  page.on("request", (sent) => {
    // A long poll must end in the window that began it.
    const body = sent.postData()?.replace(/"maxWaitMs":\d+/, '"maxWaitMs":10');
    recorded.push({ url: sent.url(), body });
  });
  await delay(RECORDING_MS);
}

/** Sends the requests of some clients, evenly spread, until it is disposed. */
function repeatRequests(clientCount: number): Disposable {
  const [startMs, startCount] = [performance.now(), sentCount];
  const timer = setInterval(() => {
    const dueCount = ((performance.now() - startMs) / RECORDING_MS) * recorded.length * clientCount;
    while (sentCount - startCount < dueCount) {
      const next = recorded[sentCount++ % recorded.length]!;
      request(next.url, { method: "POST", headers: HEADERS, agent }, (response) => {
        if (response.resume().statusCode !== 200) failedCount++;
      }).end(next.body);
    }
  }, 10);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

async function measure(clientCount: number) {
  const termsBefore = await termSum();
  using _clients = repeatRequests(clientCount);
  const [before, startMs] = [await meter.read(), performance.now()];
  await produceLoad(log, LOAD);
  const cpu = CpuMeter.between(before, await meter.read()).brokersSeconds;
  const seconds = (performance.now() - startMs) / 1_000;
  return { cpu, seconds, electionCount: (await termSum()) - termsBefore };
}

function mean(values: readonly number[]): number {
  return values.reduce((a, b) => a + b) / values.length;
}

/** The geometric mean of ratios as a change, with its standard error. */
function changeText(ratios: readonly number[]): string {
  const logs = ratios.map(Math.log);
  const error = Math.sqrt(mean(logs.map((each) => (each - mean(logs)) ** 2)) / (logs.length - 1));
  return `${(100 * Math.expm1(mean(logs))).toFixed(1)} % ± ${(100 * error).toFixed(1)}`;
}

async function termSum(): Promise<number> {
  const { partitions } = await log.admin().describeTopic(LOAD.topic);
  return partitions.reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0);
}

async function compareWindows(): Promise<void> {
  for (let run = 0; run < 4; run++) await measure(200);
  await measure(0);
  const pairs = [];
  for (let pair = 0; pair < options.pairs; pair++) {
    // A fixed order would fall into step with segments and checkpoints.
    const early = Math.random() < 0.5 ? await measure(0) : undefined;
    pairs.push({ open: await measure(options.clients), closed: early ?? (await measure(0)) });
  }
  console.log(
    `${options.clients} clients, each ${recorded.length} requests in ${RECORDING_MS / 1_000} s`,
  );
  console.log(
    `processor time for each record: ${changeText(pairs.map(({ open, closed }) => open.cpu / closed.cpu))}`,
  );
  console.log(
    `records a second: ${changeText(pairs.map(({ open, closed }) => closed.seconds / open.seconds))}`,
  );
  for (const side of ["open", "closed"] as const) {
    const windows = pairs.map((pair) => pair[side]);
    const sum = (name: keyof (typeof windows)[number]) =>
      windows.reduce((all, each) => all + each[name], 0);
    console.log(
      `pages ${side}: ${sum("cpu").toFixed(1)} s of processor time in ${sum("seconds").toFixed(1)} s, ${sum("electionCount")} elections`,
    );
  }
  console.log(`refused requests: ${failedCount}`);
  if (failedCount > 0 || pairs.some(({ open }) => open.electionCount > 0)) process.exitCode = 1;
}

await seedShop(log);
await log.admin().createTopic({
  name: LOAD.topic,
  partitions: 12,
  config: { "segment.bytes": `${32 * MIB}`, "retention.bytes": `${32 * MIB}` },
});
await useBrowser();
if (options.pairs > 0) await compareWindows();
