// Runs programs from the guides, each against a new test cluster, and prints a line of JSON
// for each. It is compiled and run in a user's project, so it imports nothing of this repository.
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { format } from "node:util";
import { connect, json, perRecord, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

/** What became of one program. */
export interface Outcome {
  readonly file: string;
  readonly printed: string;
  readonly error?: string;
}

const INPUT_TOPICS = ["orders", "payments"];
const OUTPUT_TOPICS = ["invoices", "totals"];
const ORDER = { id: "order-17" };
const POLL_MS = 50;
/** By default, a client waits only five seconds for its first answer. */
const PATIENT = { requestTimeoutMs: 300_000 };

function usesGateway(code: string): boolean {
  return code.includes("gatewayUrl");
}

/** Creates the topics that a program uses without creating them. Returns its output topics. */
async function prepare(log: Stratalog, code: string): Promise<readonly string[]> {
  const isGiven = (name: string) => !new RegExp(`name: "${name}"`).test(code);
  const isNeeded = (name: string) => isGiven(name) && code.includes(`"${name}"`);
  const admin = log.admin();
  for (const name of INPUT_TOPICS.filter(isGiven)) {
    // The guide to HTTP has created its topic with these features.
    const features = usesGateway(code) ? { keyIndex: true, deduplication: true } : {};
    await admin.createTopic({ name, partitions: 1, ...features });
    await log.producer().send({ topic: name, key: ORDER.id, value: ORDER });
  }
  for (const name of [...OUTPUT_TOPICS, "mail", "counters"].filter(isNeeded)) {
    const config = name === "counters" ? { "index.keys": "true" } : {};
    await admin.createTopic({ name, partitions: 1, config });
  }
  // Without a committed offset, this group would start behind the order.
  if (isNeeded("totals")) {
    await admin.commitOffsets("totals", [{ topic: "orders", partition: 0, offset: 0n }]);
  }
  return OUTPUT_TOPICS.filter(isNeeded);
}

/** The names that the guides take as given. Those that stand for a service's work call `onWork`. */
function givenNames(cluster: TestCluster, log: Stratalog, onWork: () => Promise<void>): object {
  const value = (bytes: Uint8Array): Promise<unknown> =>
    Promise.resolve(JSON.parse(Buffer.from(bytes).toString()));
  return {
    connect,
    json,
    perRecord,
    startTestCluster,
    log,
    brokers: cluster.addresses,
    key: ORDER.id,
    order: ORDER,
    user: ORDER,
    mail: {},
    traceparent: "00-0-0-00",
    bill: onWork,
    send: onWork,
    db: { offsetOf: () => 0n, transaction: onWork },
    producer: log.producer(),
    consumer: log.consumer({ group: "given", topics: ["orders"], fromBeginning: true }),
    yesterday: new Date(Date.now() - 86_400_000),
    apply: () => ({ count: 1 }),
    invoiceOf: () => Promise.resolve({}),
    serializer: { serialize: (_: string, order: object) => Promise.resolve(JSON.stringify(order)) },
    deserializer: { deserialize: (_: string, bytes: Uint8Array) => value(bytes) },
  };
}

async function hasRecords(log: Stratalog, topics: readonly string[]): Promise<boolean> {
  for (const topic of topics) {
    for await (const _ of log.replay({ topic, to: "stable" })) return true;
  }
  return false;
}

/** Runs a program to its end. A service has none, so its client is closed once it has worked. */
async function run(file: string): Promise<void> {
  const code = await readFile(file, "utf8");
  await using cluster = await startTestCluster({ http: usesGateway(code) });
  await using observer = cluster.connect(PATIENT);
  const outputs = await prepare(observer, code);
  await using log = cluster.connect(PATIENT);
  const progress = { isDone: false };
  const finish = () => Promise.resolve(void (progress.isDone = true));
  Object.assign(globalThis, givenNames(cluster, log, finish));
  if (usesGateway(code)) Object.assign(globalThis, { gatewayUrl: cluster.httpUrl });
  const running = import(pathToFileURL(file).href);
  running.then(finish, finish);
  while (!progress.isDone && !(await hasRecords(observer, outputs))) await delay(POLL_MS);
  await log.close();
  await running;
}

for (const file of process.argv.slice(2)) {
  let printed = "";
  const hasPrinted = new Promise<void>((resolve) => {
    console.log = (...values) => {
      printed += `${format(...values)}\n`;
      resolve();
    };
  });
  Object.assign(globalThis, { hasPrinted });
  const failure = await run(file).then(
    () => ({}),
    (error: unknown) => ({ error: format(error) }),
  );
  const outcome: Outcome = { file, printed, ...failure };
  process.stdout.write(`${JSON.stringify(outcome)}\n`);
  // Without this, the handlers of all programs add up to a warning about a leak.
  process.removeAllListeners("SIGINT").removeAllListeners("SIGTERM");
}
