import { mapConcurrently } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { MemoryDatabase } from "../../test/kit/loads/memory-database.ts";
import { Countdown, inBatches, type Interfaces, type Job } from "./job.ts";
import type { Workload } from "./workload.ts";

const READERS = { concurrency: 16 };
/** The same number at each size, so that the rows show how a read's cost grows with its topic. */
const ENTITY_READS = 2_000;

async function countOf(records: AsyncIterable<unknown>): Promise<number> {
  let count = 0;
  for await (const _record of records) count++;
  return count;
}

/** The jobs that are measured on plain and on compressed segments. */
function segmentJobs(kind: "plain" | "compressed"): readonly Job[] {
  const jobs = (["log", "web"] as const).flatMap((client): Job[] => {
    const label = client === "log" ? "SDK" : "fetch client";
    return [
      {
        name: `read: ${label}, replay`,
        run: (interfaces, workload) =>
          countOf(interfaces[client].replay({ topic: workload[kind] })),
      },
      {
        name: `entities: ${label}, read one`,
        run: async (interfaces, workload) => {
          const [{ log, web }, topic] = [interfaces, workload[kind]];
          const stream = client === "log" ? log.stream({ topic }) : web.stream({ topic });
          const keys = workload.entityKeys.slice(0, ENTITY_READS);
          await mapConcurrently(
            keys,
            READERS,
            async (key): Promise<unknown> => await stream.read(key),
          );
          return keys.length;
        },
      },
    ];
  });
  jobs.push({
    name: "read: strata replay",
    run: ({ strata }, workload) => strata("replay", workload[kind]),
  });
  return kind === "plain" ? jobs : jobs.map((job) => ({ ...job, name: `${job.name}, compressed` }));
}

function groupJob(
  label: string,
  read: (
    consumer: ReturnType<Stratalog["consumer"]>,
    seen: Countdown,
    sink: string,
  ) => Promise<void>,
): Job {
  return {
    name: `read: SDK, ${label}`,
    run: async ({ log }, { plain, sink, events, nameOf }) => {
      const group = nameOf(label.replaceAll(" ", "-"));
      await using consumer = log.consumer({ group, topics: [plain] });
      const seen = new Countdown(events.length);
      return await seen.during(read(consumer, seen, sink));
    },
  };
}

async function project({ log }: Interfaces, { plain, events, nameOf }: Workload): Promise<number> {
  const seen = new Countdown(events.length);
  await using projection = await log.project({
    group: nameOf("projection"),
    topics: [plain],
    store: new MemoryDatabase(),
    apply: (records) => seen.add(records.length),
  });
  return await seen.during(projection.finished);
}

async function readWithKafkajs({ kafka }: Interfaces, { plain, events, nameOf }: Workload) {
  const consumer = kafka.consumer({ groupId: nameOf("kafkajs"), maxWaitTimeInMs: 100 });
  const seen = new Countdown(events.length);
  await consumer.connect();
  await consumer.subscribe({ topic: plain, fromBeginning: true });
  await consumer.run({
    eachBatch: ({ batch }) => Promise.resolve(seen.add(batch.messages.length)),
  });
  const count = await seen.reached;
  await consumer.disconnect();
  return count;
}

async function listEntities({ log }: Interfaces, { plain }: Workload): Promise<number> {
  await using stream = log.stream({ topic: plain });
  let page = await stream.list({ max: 1_000 });
  let count = page.entities.length;
  while (page.next !== undefined) {
    page = await stream.list({ max: 1_000, from: page.next });
    count += page.entities.length;
  }
  return count;
}

async function addJobs({ log }: Interfaces, { events }: Workload, name: string): Promise<number> {
  await log.admin().createQueue({ name });
  const queue = log.queue({ name });
  return await inBatches(events, (batch) => queue.addBatch(batch.map(({ value }) => ({ value }))));
}

/** The jobs that read records, entities or a queue. */
export const READ_JOBS: readonly Job[] = [
  ...segmentJobs("plain"),
  ...segmentJobs("compressed"),
  {
    name: "read: SDK, replay in time order",
    run: ({ log }, { plain }) => countOf(log.replay({ topic: plain, orderBy: "time" })),
  },
  {
    name: "read: SDK, materialize",
    run: async ({ log }, { plain }) => {
      let count = 0;
      await log.materialize({ topic: plain, fold: () => ++count });
      return count;
    },
  },
  groupJob("run", (consumer, seen) => consumer.run({ handler: () => seen.add() })),
  groupJob("run by key", (consumer, seen) =>
    consumer.run({ concurrency: 64, orderBy: "key", handler: () => Promise.resolve(seen.add()) }),
  ),
  groupJob("transform", (consumer, seen, topic) =>
    consumer.transform({
      handler: ({ keyBytes: key, valueBytes: value }) => {
        seen.add();
        return { topic, key, value };
      },
    }),
  ),
  { name: "read: SDK, projection", run: project },
  {
    name: "read: strata replay --json",
    run: ({ strata }, { plain }) => strata("replay", plain, "--json"),
  },
  {
    name: "read: strata consume --group",
    run: ({ strata }, { plain, events, nameOf }) => {
      const flags = ["--group", nameOf("command"), "--from", "start", "--max", `${events.length}`];
      return strata("consume", plain, ...flags);
    },
  },
  { name: "read: kafkajs", run: readWithKafkajs },
  { name: "entities: SDK, list", run: listEntities },
  {
    name: "entities: strata stream list",
    run: ({ strata }, { plain }) => strata("stream", "list", plain),
  },
  {
    name: "jobs: SDK, addBatch",
    run: (interfaces, workload) => addJobs(interfaces, workload, workload.nameOf("added")),
  },
  {
    name: "jobs: SDK, work",
    prepare: (interfaces, workload) => addJobs(interfaces, workload, workload.nameOf("worked")),
    run: async ({ log }, { events, nameOf }) => {
      const seen = new Countdown(events.length);
      const queue = log.queue({ name: nameOf("worked") });
      await using worker = await queue.work({ concurrency: 64, handler: () => seen.add() });
      return await seen.during(worker.finished);
    },
  },
];
