import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type HistoryEvent, must } from "@stratalog/simulator";
import { chosen } from "../../../scripts/tool-options.ts";
import { crash } from "../../../test/kit/faults/broker-faults.ts";
import { KILLS } from "../faults.ts";
import type { Load, Preset, Run } from "../run.ts";
import { judge } from "../transactions/judge.ts";
import { Observer } from "../transactions/observer.ts";
import { type PipelineProgram, PIPELINES } from "./programs.ts";
import { Service } from "./service.ts";

const [INPUT, OUTPUT, GROUP] = ["orders", "invoices", "billing"];
const PARTITIONS = [0, 1, 2, 3];
const [BURST_RECORDS, BURST_PAUSE_MS, KEY_COUNT] = [8, 20, 100];
/** Time for the requests of a stopped program to take effect. */
const STILL_MS = 150;
const SETTINGS = { "group.initial.rebalance.delay.ms": 0, "groups.topic.num.partitions": 3 };

/** The seeds take the clients in turn. */
export const pipelines: Preset = (_dice, { seed, clients = "transform,kafkajs" }) => {
  const names = chosen(Object.keys(PIPELINES) as (keyof typeof PIPELINES)[], clients.split(","));
  const name = names[seed % names.length]!;
  const faults = [...KILLS, "killed program", "kill of everything"];
  return { settings: SETTINGS, faults, open: (run) => open(run, name, PIPELINES[name]) };
};

async function open(run: Run, name: string, program: PipelineProgram): Promise<Load> {
  const [command, observer, admin] = [
    await program.command(),
    new Observer(run),
    run.client.admin(),
  ];
  const topics = [INPUT, OUTPUT];
  for (const name of topics) await admin.createTopic({ name, partitions: PARTITIONS.length });
  const brokers = run.network.addresses[program.protocol === "grpc" ? "external" : "kafka"];
  const ids = Array.from({ length: program.memberCount }, (_, at) => `${GROUP}-${at}`);
  const services = ids.map((id) => {
    const args = [brokers.join(","), INPUT, OUTPUT, GROUP, id];
    return new Service([...command, ...args], join(run.options.directory, `${id}.log`));
  });
  const signalAll = (signal: NodeJS.Signals): void => services.forEach((one) => one.signal(signal));
  let wasCaught = false;
  const freezeInTransaction = () =>
    run.until("the program has an open transaction", async () => {
      signalAll("SIGSTOP");
      await delay(STILL_MS);
      wasCaught = (await observer.extent(OUTPUT)).openCount > 0;
      if (!wasCaught) signalAll("SIGCONT");
      return wasCaught;
    });
  const events: HistoryEvent[] = [{ type: "pipeline", from: INPUT, to: OUTPUT, group: GROUP }];
  const input = new AbortController();
  const feeding = feed(observer, events, input.signal);
  await caughtUp(run);
  return {
    topics,
    faults: {
      "killed program": async () => {
        await freezeInTransaction();
        const found = (await admin.listTransactions()).find(({ state }) => state === "open");
        services.at(ids.indexOf(found?.transactionalId ?? ""))?.signal("SIGKILL");
        signalAll("SIGCONT");
      },
      "kill of everything": async () => {
        // The program stays frozen meanwhile: a new process would give up on a cluster that is down.
        await freezeInTransaction();
        await crash(...run.cluster.brokers);
        signalAll("SIGKILL");
      },
    },
    round: (strike) => strike().then(() => caughtUp(run)),
    async check() {
      input.abort();
      await feeding.then(() => caughtUp(run));
      await Promise.all(services.map((one) => one[Symbol.asyncDispose]()));
      await observer.settled(OUTPUT, ids);
      const [inputs, outputs] = [await observer.stored(INPUT), await observer.stored(OUTPUT)];
      const offsets = await observer.positions(GROUP, INPUT, PARTITIONS);
      for (const [partition, offset] of offsets.entries())
        events.push({ type: "position", group: GROUP, topic: INPUT, partition, offset });
      judge([...events, ...inputs, ...outputs]);
      const hasEnded = services.some(({ failureCount }) => failureCount > 0);
      must(!hasEnded || program.outlastsFaults !== true, `${name} has ended by itself`);
      const abortedCount = (await observer.extent(OUTPUT)).stableCount - outputs.length;
      must(!wasCaught || abortedCount > 0, "no kill has hit an open transaction");
      return { [`inputs that ${name} copied exactly once`]: inputs.length };
    },
  };
}

async function feed(observer: Observer, events: HistoryEvent[], end: AbortSignal): Promise<void> {
  await using producer = observer.client.producer();
  for (let count = 0; !end.aborted;) {
    const records = Array.from({ length: BURST_RECORDS }, () => {
      const value = `order-${count++}`;
      events.push({ type: "send", instance: "feeder", topic: INPUT, value });
      return { key: `customer-${count % KEY_COUNT}`, value };
    });
    await Promise.all([producer.sendBatch({ topic: INPUT, records }), delay(BURST_PAUSE_MS)]);
  }
}

/** Waits until the group has committed, in each partition, the inputs that are there now. */
async function caughtUp(run: Run): Promise<void> {
  const admin = run.client.admin();
  const ends = await admin.listOffsets({ topic: INPUT, at: "latest" });
  await run.until("the pipeline catches up", async () => {
    // Not the stable offsets: a busy pipeline nearly always has pending ones.
    const group = await admin.describeGroup(GROUP).catch(() => undefined);
    return ends.every((end) =>
      group?.offsets.some((one) => one.partition === end.partition && one.offset >= end.offset),
    );
  });
}
