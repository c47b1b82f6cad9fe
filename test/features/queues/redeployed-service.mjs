// A service with a worker, a consumer and a transform, which shuts down as the manual shows.
// Arguments: the brokers' addresses, and how long its handlers go on after SIGTERM.
// It begins when its standard input ends.
import { writeSync } from "node:fs";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";

await text(process.stdin);
const [brokers, lingerMs] = process.argv.slice(2);
const log = connect({ brokers: brokers.split(",") });
const producer = log.producer();
const receipts = log.queue({ name: "receipts" });
let isStopping = false;

process.once("SIGTERM", () => {
  isStopping = true;
  void log.close({ timeoutMs: 60_000 });
});

/** Tells the test that a handler has begun, and takes a while. */
async function work(kind, record) {
  writeSync(1, `${kind} ${record.text()}\n`);
  await delay(30);
  if (isStopping) await delay(Number(lingerMs));
  return record.text();
}

const reading = { topics: ["orders"], from: "earliest" };
const worker = await log.queue({ name: "bills" }).work({
  concurrency: 8,
  handler: async (job) => receipts.add({ value: await work("job", job) }),
});
await Promise.all([
  worker.finished,
  log.consumer({ group: "audit", ...reading }).run({
    concurrency: 8,
    orderBy: "none",
    handler: async (record) => producer.send({ topic: "audit", value: await work("run", record) }),
  }),
  log.consumer({ group: "invoices", ...reading }).transform({
    concurrency: 8,
    orderBy: "none",
    handler: async (record) => ({ topic: "invoices", value: await work("transform", record) }),
  }),
]);
