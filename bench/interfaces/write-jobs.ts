import { mapConcurrently } from "@stratalog/base";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { inBatches, type Interfaces, type Job } from "./job.ts";
import type { Workload } from "./workload.ts";

const CALLERS = { concurrency: 64 };
/** Single calls cost far more than records in bulk, so their rows do a part of the events. */
const SINGLE_SHARE = 0.1;

function produceJob(label: string, file: keyof Workload["files"], ...flags: string[]): Job {
  return {
    name: `write: strata produce${label}`,
    run: async ({ strata }, { sink, files, events }) => {
      await strata("produce", sink, "--file", files[file], ...flags);
      return events.length;
    },
  };
}

function clientJobs(label: string, client: "log" | "web"): readonly Job[] {
  return [
    {
      name: `write: ${label}, sendBatch`,
      run: (interfaces, { sink, events }) => {
        const producer = interfaces[client].producer();
        return inBatches(events, (records) => producer.sendBatch({ topic: sink, records }));
      },
    },
    {
      name: `write: ${label}, 64 callers`,
      run: async (interfaces, { sink, events }) => {
        const producer = interfaces[client].producer();
        const some = events.slice(0, SINGLE_SHARE * events.length);
        await mapConcurrently(some, CALLERS, (event) => producer.send({ topic: sink, ...event }));
        return some.length;
      },
    },
  ];
}

async function writeWithKafkajs({ kafka }: Interfaces, { sink, events }: Workload) {
  const producer = kafka.producer();
  await producer.connect();
  const count = await inBatches(events, (messages) => producer.send({ topic: sink, messages }));
  await producer.disconnect();
  return count;
}

/** Copies the events to a topic with a backup, and waits until that has them all. */
async function backUp({ log }: Interfaces, { events, nameOf }: Workload): Promise<void> {
  const topic = nameOf("backed-up");
  const config = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
  await log.admin().createTopic({ name: topic, partitions: 3, config });
  await using producer = log.producer();
  await mapConcurrently(events, CALLERS, (event) => producer.send({ topic, ...event }));
  await eventually("the backup is complete", async () => {
    const partitions = await log.admin().describeTopicArchive(topic);
    return partitions.reduce((sum, { endOffset }) => sum + Number(endOffset), 0) === events.length;
  });
}

/** The jobs that store records. */
export const WRITE_JOBS: readonly Job[] = [
  ...clientJobs("SDK", "log"),
  ...clientJobs("fetch client", "web"),
  produceJob("", "lines"),
  produceJob(" --key-field", "lines", "--key-field", "type"),
  produceJob(" --json", "records", "--json"),
  produceJob(" --csv", "csv", "--csv", "--key-field", "entity"),
  { name: "write: kafkajs", run: writeWithKafkajs },
  {
    name: "copy: strata import kafka",
    run: async ({ strata, importFlags }, { plain, events }) => {
      await strata("import", "kafka", "run", plain, ...importFlags);
      return events.length;
    },
  },
  {
    name: "copy: strata topic restore",
    prepare: backUp,
    run: async ({ strata, archiveUrl }, { events, nameOf }) => {
      const flags = ["--at", "-0s", "--as", nameOf("restored"), "--from", archiveUrl, "--execute"];
      await strata("topic", "restore", nameOf("backed-up"), ...flags);
      return events.length;
    },
  },
];
