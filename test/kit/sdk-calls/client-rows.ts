import { type Consumer, connect, type Job, jobHeaders, type Transaction } from "@stratalog/client";
import { MemoryDatabase } from "../loads/memory-database.ts";
import { type CallRow, changes, hasDryRun, reads, type Scene, started } from "./call-row.ts";

const topic = "orders";
const place = { topic, partition: 0 };
const record = { topic, value: 1 };
const batch = { topic, records: [{ value: 1 }] };
const append = { ...place, records: [{ value: 1 }], expectedOffset: 0 };
const update = { fold: () => 0, decide: () => [1] };
const handler = (): undefined => undefined;

const queue = ({ log }: Scene) => log.queue({ name: "idle" });
const stream = ({ log }: Scene) => log.stream({ topic: "accounts" });
const folded = ({ log }: Scene) =>
  log.stream({ topic: "accounts", initial: () => 0, fold: () => 0 });
const member = ({ log, fresh }: Scene) => log.consumer({ group: fresh(), topics: [topic] });
const reader = ({ log, fresh }: Scene) =>
  log.consumer({ group: fresh(), assign: [{ ...place, offset: "earliest" }] });

/** Runs `use` with a job that this client holds. */
async function withJob({ log }: Scene, use: (job: Job) => unknown): Promise<void> {
  const mail = log.queue({ name: "mail" });
  await mail.add({ value: 1 });
  for await (const job of mail.jobs()) {
    await use(job);
    return;
  }
}

/** Runs `use` in a transaction. */
async function inTransaction({ log }: Scene, use: (tx: Transaction) => unknown): Promise<void> {
  await using producer = log.producer({ transactionalId: "books" });
  await producer.transaction(use);
}

/** Runs `use` with a consumer, and closes it. */
async function withConsumer(
  consumer: Consumer,
  use: (consumer: Consumer) => unknown,
): Promise<void> {
  await using closing = consumer;
  await use(closing);
}

/** Calls a method with more arguments than its type has, as JavaScript can. */
function callLoosely(target: object, method: string, ...values: unknown[]): unknown {
  return Reflect.get(target, method).apply(target, values);
}

/** The calls of the client and of the objects that it makes. */
export const CLIENT_ROWS: Readonly<Record<string, CallRow>> = {
  connect: changes((o, { brokers, logger }) => connect({ brokers, logger, ...o }).close(), []),
  "Stratalog.producer": changes((o, { log }) => log.producer(o), []),
  "Stratalog.consumer": changes(
    (o, { log }) => log.consumer({ group: "g", topics: [topic], ...o }),
    ["signal", "from"],
  ),
  "Stratalog.queue": changes((o, { log }) => log.queue({ name: "idle", ...o }), []),
  "Stratalog.stream": changes((o, { log }) => log.stream({ topic: "accounts", ...o }), []),
  "Stratalog.updateStreams": changes((o, { log }) => log.updateStreams(handler, o)),
  "Stratalog.replay": reads((o, { log }) => log.replay({ topic, ...o }), ["signal", "from"]),
  "Stratalog.materialize": reads(
    (o, { log }) => log.materialize({ topic: "accounts", fold: handler, ...o }),
    ["signal", "from"],
  ),
  "Stratalog.project": changes(
    async (o, { log }) => {
      const store = new MemoryDatabase();
      const options = { group: "totals", topics: ["accounts"], store, apply: handler };
      await (await log.project({ ...options, ...o })).close();
    },
    ["from", "retry", "signal", "timeoutMs"],
  ),
  "Stratalog.connection": reads((o, { log }) => log.connection(o)),
  "Stratalog.close": changes(
    (o, { brokers, logger }) => connect({ brokers, logger }).close(o),
    ["timeoutMs"],
  ),

  "Producer.send (record)": changes(
    (o, { log }) => log.producer().send({ ...record, ...o }),
    ["id"],
  ),
  "Producer.send": changes((o, { log }) => log.producer().send(record, o)),
  "Producer.enqueue": changes(async (o, { log }) => {
    await using producer = log.producer();
    await producer.enqueue(record, o);
  }),
  "Producer.sendBatch (batch)": changes(
    (o, { log }) => log.producer().sendBatch({ ...batch, ...o }),
    [],
  ),
  "Producer.sendBatch": changes((o, { log }) => log.producer().sendBatch(batch, o)),
  "Producer.append (request)": changes(
    (o, { log }) => log.producer().append({ ...append, ...o }),
    ["expectedOffset"],
  ),
  "Producer.append": changes((o, { log }) => log.producer().append(append, o)),
  "Producer.transaction": changes(
    async (o, { log }) => {
      await using producer = log.producer({ transactionalId: "books" });
      await producer.transaction(handler, o);
    },
    ["signal", "timeoutMs"],
  ),
  "Producer.initTransactions": changes(
    async (o, { log }) => {
      await using producer = log.producer({ transactionalId: "books" });
      await producer.initTransactions(o);
    },
    ["signal", "timeoutMs"],
  ),
  "Producer.flush": reads((o, { log }) => log.producer().flush(o)),
  "Producer.close": changes((o, { log }) => log.producer().close(o), ["timeoutMs"]),

  "Transaction.send": changes(
    (o, scene) => inTransaction(scene, (tx) => callLoosely(tx, "send", record, o)),
    [],
  ),
  "Transaction.sendBatch": changes(
    (o, scene) => inTransaction(scene, (tx) => callLoosely(tx, "sendBatch", batch, o)),
    [],
  ),
  "Transaction.add": changes(
    (o, scene) => inTransaction(scene, (tx) => tx.add(queue(scene), { value: 1 }, o)),
    [],
  ),
  "Transaction.commitOffsets": changes(
    (o, scene) =>
      inTransaction(scene, (tx) => callLoosely(tx, "commitOffsets", reader(scene), [], o)),
    [],
  ),
  "Transaction.send (record)": changes(
    (o, scene) => inTransaction(scene, (tx) => tx.send({ ...record, ...o })),
    ["id"],
  ),
  "Transaction.sendBatch (batch)": changes(
    (o, scene) => inTransaction(scene, (tx) => tx.sendBatch({ ...batch, ...o })),
    [],
  ),
  "Transaction.add (job)": changes(
    (o, scene) => inTransaction(scene, (tx) => tx.add(queue(scene), { value: 1, ...o })),
    ["id"],
  ),

  "Consumer.run": changes(
    (o, scene) => withConsumer(member(scene), (c) => started(c.run({ handler, ...o }))),
    ["signal", "timeoutMs", "retry"],
  ),
  "Consumer.transform": changes(
    (o, scene) => withConsumer(member(scene), (c) => started(c.transform({ handler, ...o }))),
    ["signal", "timeoutMs", "retry"],
  ),
  "Consumer.commit": changes((o, scene) =>
    withConsumer(reader(scene), (c) => c.commit([{ ...place, offset: 0 }], o)),
  ),
  "Consumer.batches": reads((o, scene) => withConsumer(member(scene), (c) => c.batches(o)), []),
  "Replay.batches": reads((o, { log }) => log.replay({ topic: "accounts" }).batches(o), []),
  "Consumer.close": changes((o, scene) => member(scene).close(o), ["timeoutMs"]),
  "MaterializedView.waitFor": reads(async (o, { log }) =>
    (await log.materialize({ topic: "accounts", fold: handler })).waitFor([], o),
  ),
  "MaterializedView.refresh": changes(async (o, { log }) =>
    (await log.materialize({ topic: "accounts", fold: handler })).refresh(o),
  ),

  jobHeaders: reads((o) => jobHeaders(o), []),
  "Queue.add (job)": changes((o, scene) => queue(scene).add({ value: 1, ...o }), ["id"]),
  "Queue.add": changes((o, scene) => queue(scene).add({ value: 1 }, o)),
  "Queue.addBatch": changes((o, scene) => queue(scene).addBatch([{ value: 1 }], o)),
  "Queue.recordFor": changes((o, scene) => queue(scene).recordFor({ value: 1 }, o), []),
  "Queue.work": changes(
    async (o, scene) => (await queue(scene).work({ handler, ...o })).close(),
    ["signal", "timeoutMs"],
  ),
  "Queue.jobs": changes(
    (o, scene) => started(queue(scene).jobs(o).next()),
    ["signal", "timeoutMs"],
  ),
  "Queue.schedule (schedule)": hasDryRun(
    (o, scene) => queue(scene).schedule({ name: "yearly", cron: "@yearly", ...o }),
    [],
  ),
  "Queue.schedule": hasDryRun((o, scene) =>
    queue(scene).schedule({ name: "yearly", cron: "@yearly" }, o),
  ),
  "Queue.schedules": reads((o, scene) => queue(scene).schedules(o)),
  "Queue.unschedule": hasDryRun((o, scene) => queue(scene).unschedule("yearly", o)),
  "Queue.settings": reads((o, scene) => queue(scene).settings(o)),
  "Queue.counts": reads((o, scene) => queue(scene).counts(o)),
  "Queue.result": reads((o, scene) => queue(scene).result("0/0", o)),
  "Queue.history": reads((o, scene) => queue(scene).history(o)),
  "Queue.peek": reads((o, scene) => queue(scene).peek(o)),
  "Queue.get": reads((o, scene) => queue(scene).get("0/0", o)),
  "Queue.wait": reads((o, scene) => queue(scene).wait("0/1000000", o)),
  "Queue.cancel": hasDryRun((o, scene) => queue(scene).cancel({ partition: 0, offset: 0 }, o)),
  "Queue.revive": hasDryRun((o, scene) => queue(scene).revive({ max: 1, ...o })),
  "Queue.purge": hasDryRun((o, scene) => queue(scene).purge(o)),
  "Queue.pause": hasDryRun((o, scene) => queue(scene).pause(o)),
  "Queue.resume": hasDryRun((o, scene) => queue(scene).resume(o)),
  "Queue.close": changes((o, scene) => queue(scene).close(o), ["timeoutMs"]),
  "Worker.pause": changes(async (o, scene) => {
    await using worker = await queue(scene).work({ handler });
    await worker.pause(o);
  }, []),
  "Worker.close": changes(
    async (o, scene) => (await queue(scene).work({ handler })).close(o),
    ["timeoutMs"],
  ),
  "Job.done": changes((o, scene) => withJob(scene, (job) => callLoosely(job, "done", o)), []),
  "Job.fail": changes((o, scene) => withJob(scene, (job) => callLoosely(job, "fail", "no", o)), []),
  "Job.retry": changes((o, scene) => withJob(scene, (job) => job.retry(o)), []),
  "Job.release": changes((o, scene) => withJob(scene, (job) => job.release(o)), []),

  "EventStream.read": reads((o, scene) => stream(scene).read("a", o), ["signal", "from"]),
  "EventStream.list": reads((o, scene) => stream(scene).list(o), ["signal", "from"]),
  "EventStream.last": reads((o, scene) => stream(scene).last("a", o), ["signal", "from"]),
  "EventStream.append": changes(
    (o, scene) => stream(scene).append("a", [1], o),
    ["signal", "expected", "id", "ids"],
  ),
  "EventStream.delete": changes(
    (o, scene) => stream(scene).delete("a", o),
    ["signal", "expected", "id", "ids"],
  ),
  "EventStream.update": changes(
    (o, scene) => stream(scene).update("a", { ...update, ...o }),
    ["signal", "id", "expected"],
  ),
  "EventStream.load": reads((o, scene) => folded(scene).load("a", o)),
  "EventStream.follow": reads(
    (o, scene) => started(stream(scene).follow(o).next()),
    ["signal", "from"],
  ),
  "EventStream.close": changes((o, scene) => stream(scene).close(o), ["timeoutMs"]),
};

/** Public calls that take no options, by class; "" has the plain functions. */
export const WITHOUT_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  "": [
    "deadLetterTopicOf",
    "json",
    "murmur2",
    "nonNull",
    "originalHeaders",
    "partitionOfKey",
    "perRecord",
    "readDeadLetter",
  ],
  CodedError: ["from", "is", "withOutcomeUnknown"],
  ConsumedRecord: ["header", "json", "keyText", "text", "toJSON"],
  Consumer: ["on", "pause", "resume", "seek", "seekTo", "signalOf"],
  Job: ["progress", "toJSON"],
  MaterializedView: ["close", "entries", "get", "on"],
  MemorySnapshotStore: ["clear", "load", "save"],
  Replay: ["start"],
  Stratalog: ["access", "admin", "metrics"],
  Worker: ["resume"],
};

/** Methods that are marked `@internal`, or that only the SDK itself calls. */
export const INTERNAL: Readonly<Record<string, readonly string[]>> = {
  Consumer: ["claimOffsets", "drain", "pass", "running", "storeDone"],
  EventStream: ["idle", "readRecords"],
  MaterializedView: ["load"],
  Producer: ["idle", "sendNow", "storeDone"],
  Queue: ["drain", "running", "storeDone"],
  Stratalog: ["checkedClock"],
  Worker: ["drain", "running", "storeDone"],
};
