import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { HistoryEvent } from "@stratalog/simulator";
import { crash } from "../../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../../test/kit/waits/eventually.ts";
import { ProcessCluster } from "../../../test/kit/clusters/process-cluster.ts";
import { QUICK_STRATA } from "../../../test/kit/strata/strata-program.ts";
import { judge, keepEvidence } from "../evidence.ts";
import { Observer } from "../observer.ts";
import type { PipelineProgram } from "./programs.ts";
import { Service } from "./service.ts";

/** What gets `kill -9`: a broker by its id, all three, one process of the program, or all of both. */
export type Victim = 1 | 2 | 3 | "brokers" | "program" | "everything";

const [INPUT, OUTPUT, GROUP] = ["orders", "invoices", "billing"];
const PARTITIONS = [0, 1, 2, 3];
const [BURST_RECORDS, BURST_PAUSE_MS, KEY_COUNT] = [8, 20, 100];
/** Time for the requests of a stopped program to take effect. */
const STILL_MS = 150;
const SETTINGS = { "group.initial.rebalance.delay.ms": 0, "groups.topic.num.partitions": 3 };

const idOf = (member: number): string => `${GROUP}-${member}`;

export interface PipelineReport {
  readonly inputCount: number;
  /** Outputs that were written in transactions which the kills aborted. */
  readonly abortedCount: number;
  /** The last error of each process that ended by itself. */
  readonly failures: readonly string[];
}

/** Rejects unless the output has each input exactly once, and the group's offsets agree. */
export async function runPipeline(
  name: string,
  program: PipelineProgram,
  victims: readonly Victim[],
): Promise<PipelineReport> {
  const command = await program.command();
  await using cluster = await ProcessCluster.create({
    brokers: 3,
    servesKafka: true,
    settings: SETTINGS,
  });
  for (const broker of cluster.brokers) broker.program = QUICK_STRATA;
  await cluster.startAll();
  await using observer = new Observer(cluster.addresses);
  for (const topic of [INPUT, OUTPUT]) {
    await observer.client.admin().createTopic({ name: topic, partitions: PARTITIONS.length });
  }
  const brokers = program.protocol === "grpc" ? cluster.addresses : cluster.kafkaAddresses;
  const services = Array.from({ length: program.memberCount }, (_, at) => {
    const args = [brokers.join(","), INPUT, OUTPUT, GROUP, idOf(at)];
    return new Service([...command, ...args], join(cluster.directory, `${idOf(at)}.log`));
  });
  const stopServices = () => Promise.all(services.map((one) => one[Symbol.asyncDispose]()));
  const failures = (): string[] => services.flatMap((service) => service.failures);
  const events: HistoryEvent[] = [{ type: "pipeline", from: INPUT, to: OUTPUT, group: GROUP }];
  const input = new AbortController();
  try {
    const feeding = feed(observer, events, input.signal);
    const killing = async (): Promise<void> => {
      for (const victim of victims) {
        await caughtUp(observer, `before the kill of ${victim}`);
        await kill(victim, { cluster, observer, services });
      }
      await caughtUp(observer, "after the last kill");
    };
    await Promise.all([feeding, killing().finally(() => input.abort())]);
    await caughtUp(observer, "at the end");
    await stopServices();
    await observer.settled(
      OUTPUT,
      services.map((_, at) => idOf(at)),
    );

    const [inputs, outputs] = [await observer.stored(INPUT), await observer.stored(OUTPUT)];
    const offsets = await observer.positions(GROUP, INPUT, PARTITIONS);
    const positions = offsets.map((offset, partition) => {
      return { type: "position" as const, group: GROUP, topic: INPUT, partition, offset };
    });
    judge([...events, ...inputs, ...outputs, ...positions]);
    if (program.outlastsFaults === true && failures().length > 0) throw new Error("it has ended");
    const abortedCount = (await observer.extent(OUTPUT)).stableCount - outputs.length;
    if (abortedCount === 0) throw new Error("no kill has hit an open transaction");
    return { inputCount: inputs.length, abortedCount, failures: failures() };
  } catch (error) {
    await keepEvidence(name, cluster, [await observer.state(OUTPUT), ...events]);
    throw error;
  } finally {
    input.abort();
    await stopServices();
  }
}

async function feed(observer: Observer, events: HistoryEvent[], end: AbortSignal): Promise<void> {
  await using producer = observer.client.producer();
  for (let count = 0; !end.aborted; ) {
    const records = Array.from({ length: BURST_RECORDS }, () => {
      const value = `order-${count++}`;
      events.push({ type: "send", instance: "feeder", topic: INPUT, value });
      return { key: `customer-${count % KEY_COUNT}`, value };
    });
    await Promise.all([producer.sendBatch({ topic: INPUT, records }), delay(BURST_PAUSE_MS)]);
  }
}

/** Waits until the group has committed, in each partition, the inputs that are there now. */
async function caughtUp(observer: Observer, when: string): Promise<void> {
  const admin = observer.client.admin();
  const ends = await admin.listOffsets({ topic: INPUT, at: "latest" });
  await eventually(`the pipeline catches up ${when}`, async () => {
    // Not the stable offsets: a busy pipeline nearly always has pending ones.
    const group = await admin.describeGroup(GROUP).catch(() => undefined);
    return ends.every((end) =>
      group?.offsets.some((one) => one.partition === end.partition && one.offset >= end.offset),
    );
  });
}

interface Scene {
  readonly cluster: ProcessCluster;
  readonly observer: Observer;
  readonly services: readonly Service[];
}

/** Stops the program until it is caught with outputs in an open transaction, and kills then. */
async function kill(victim: Victim, { cluster, observer, services }: Scene): Promise<void> {
  const signalAll = (signal: NodeJS.Signals): void => services.forEach((one) => one.signal(signal));
  if (typeof victim === "number") return crash(cluster.broker(victim));
  if (victim === "brokers") return crash(...cluster.brokers);
  await eventually("the program has an open transaction", async () => {
    signalAll("SIGSTOP");
    await delay(STILL_MS);
    if ((await observer.extent(OUTPUT)).openCount > 0) return true;
    signalAll("SIGCONT");
    return false;
  });
  if (victim === "program") {
    const open = await observer.client.admin().listTransactions();
    const at = services.findIndex((_, index) =>
      open.some((one) => one.transactionalId === idOf(index) && one.state === "open"),
    );
    services.at(at)?.signal("SIGKILL");
    return signalAll("SIGCONT");
  }
  // The program stays stopped meanwhile: a new process would give up on a cluster that is down.
  await crash(...cluster.brokers);
  signalAll("SIGKILL");
}
