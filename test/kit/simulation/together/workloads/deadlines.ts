import { CodedError } from "@stratalog/base";
import { json, nonNull, type Stratalog, string } from "@stratalog/client";
import { Violation } from "@stratalog/simulator";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Simulation, Workload } from "../../runner/simulation.ts";
import type { World } from "../../runner/world.ts";
import { checkExact, checkOnce, type Device, isFinished } from "../deadlines/device-rules.ts";
import {
  LAST_REPORT_MS,
  type Report,
  reporting,
  type Signal,
  watching,
} from "../deadlines/device-stages.ts";
import type { Stage } from "../deadlines/stage-model.ts";

export const DEADLINES_COVERED = [
  "report that the model determines",
  "deadlines under a wrong clock",
];

/** Where a stage runs. Its states are in the topic with its group's name. */
interface Placement {
  readonly group: string;
  readonly topics: readonly string[];
  readonly output: string;
}

const INPUTS = ["beats", "moves"] as const;
const WATCHERS: Placement = { group: "watchers", topics: INPUTS, output: "sightings" };
const REPORTERS: Placement = { group: "reporters", topics: ["sightings"], output: "reports" };
const PARTITIONS = { beats: 2, moves: 2, sightings: 3, reports: 1 };
const DEVICES_AT_ONCE = 8;
const DEVICES_MAX = 40;
/** The writes outlast a short storm, so that each run has a backlog. */
const WRITING_MS = 4_000;
/** Devices write in common rounds, so that their records share transactions, which are costly. */
const ROUND_MS = 300;
const PAUSE_ROUNDS = [0, 1, 1, 1, 1, 1, 2, 4, 7];

/**
 * Two chained transforms with deadlines, of which the first joins two topics. Each has two
 * instances. Their reports must equal those of a model that knows only the records' times.
 */
export const deadlines: Workload = {
  open: (simulation) => {
    const { world } = simulation;
    const devices = new DeviceWriter(world);
    simulation.writer("devices", (process) => devices.write(process));
    deploy(simulation, watching, WATCHERS);
    deploy(simulation, reporting, REPORTERS);
    return {
      prepare: async () => {
        const process = simulation.process("installer");
        const admin = process.sdk().admin();
        await simulation.ending.reach(async () => {
          for (const [name, partitions] of Object.entries(PARTITIONS)) {
            await admin.createTopic({ name, partitions, ifNotExists: true });
          }
          return [];
        });
        process.kill();
      },
      start: () => devices.start(),
      check: async () => {
        const process = simulation.process("auditor");
        const log = process.sdk();
        await world.cluster.pass(LAST_REPORT_MS);
        await simulation.ending.reach(() => compare(world, log, devices));
        process.kill();
      },
    };
  },
};

/** Writes the records of each device one after the other, and notes when each was stored. */
class DeviceWriter {
  readonly #world: World;
  readonly #writtenMs = new Map<string, number>();
  #deviceCount = 0;
  #untilMs = Infinity;

  constructor(world: World) {
    this.#world = world;
  }

  start(): void {
    this.#untilMs = this.#world.nowMs + WRITING_MS;
  }

  /** A write without an acknowledgement may have been stored at any later time. */
  writtenMs(key: string, serial: number): number {
    return this.#writtenMs.get(`${key} ${serial}`) ?? Infinity;
  }

  async write(process: ClientProcess): Promise<void> {
    const { dice, kernel } = this.#world;
    const producer = process.sdk().producer({ value: json<Signal>() });
    const pause = (rounds: number): Promise<void> =>
      process.sleep(3 + (rounds === 0 ? 0 : rounds * ROUND_MS - (this.#world.nowMs % ROUND_MS)));
    const writeDevice = async (key: string, length: number): Promise<void> => {
      for (let serial = 0; serial < length && this.#isOn(); serial++) {
        const type = dice.pick(["beats", "beats", "moves"] as const);
        const timestamp = 2 * Math.floor(kernel.wallMs() / 2);
        await producer.send({ topic: type, key, value: { type, serial }, timestamp });
        this.#writtenMs.set(`${key} ${serial}`, kernel.wallMs());
        await pause(dice.pick(PAUSE_ROUNDS));
      }
    };
    const lanes = Array.from({ length: DEVICES_AT_ONCE }, async () => {
      while (this.#isOn() && this.#deviceCount < DEVICES_MAX) {
        // A failed write ends its device, because it could still overtake the next one.
        await writeDevice(`d${this.#deviceCount++}`, 1 + dice.below(12)).catch(expectedCode);
        await pause(1);
      }
    });
    await Promise.all(lanes);
    while (this.#world.isStormy) await process.sleep(500);
  }

  #isOn(): boolean {
    return this.#world.isStormy || this.#world.nowMs < this.#untilMs;
  }
}

/** Runs two instances of a stage. In most runs, both are once down for longer than a deadline. */
function deploy<Input, State, Result>(
  simulation: Simulation,
  stage: Stage<Input, State, Result>,
  placement: Placement,
): void {
  const { world } = simulation;
  const { dice, kernel } = world;
  let recordsToOutage = dice.oneIn(placement === WATCHERS ? 4 : 2) ? Infinity : 5 + dice.below(25);
  let downUntilMs = 0;
  const onRecord = (): void => {
    if (--recordsToOutage !== 0) return;
    kernel.schedule(dice.below(200), () => {
      downUntilMs = world.nowMs + 1_000 + dice.below(1_500);
      world.cluster.note(`all ${placement.group} are down until ${downUntilMs}`);
      for (const slot of slots) slot.kill();
    });
  };
  const slots = [1, 2].map((number) =>
    simulation.reader(`${placement.group}-${number}`, async (process) => {
      await process.sleep(Math.max(0, downUntilMs - world.nowMs));
      await transform(process, stage, placement, onRecord).catch((error: unknown) => {
        // Nothing here resets a group, so a refusal of the states is a false alarm.
        const isRefusal = CodedError.from(error).code === "INVALID_CONFIG";
        throw isRefusal ? new Violation(String(error)) : error;
      });
    }),
  );
}

function transform<Input, State, Result>(
  process: ClientProcess,
  stage: Stage<Input, State, Result>,
  { group, topics, output }: Placement,
  onRecord: () => void,
): Promise<void> {
  const { world } = process;
  const { dice, kernel } = world;
  const finish = async (key: string | null, results: readonly Result[]) => {
    // A long call leaves a backlog while its instance goes on looking for deadlines.
    if (dice.oneIn(10)) await process.sleep(dice.oneIn(5) ? 1_000 : dice.below(100));
    if (dice.oneIn(15)) throw new Error("an attempt fails after its change");
    return results.map((value) => ({ topic: output, key, value }));
  };
  const member = { group, topics, sessionTimeoutMs: 3_000, from: "earliest" } as const;
  const consumer = process
    .sdk()
    .consumer({ ...member, key: string, value: nonNull(json<Input>()) });
  return consumer.transform({
    ...(dice.oneIn(2) && { concurrency: 4, orderBy: "key" }),
    retry: { attempts: 1_000, backoffMs: 10, maxBackoffMs: 10 },
    producer: { transactionTimeoutMs: 2_000, value: json<unknown>() },
    states: { topic: group, value: json<State>() },
    handler: ({ key, value }, { states }) => {
      onRecord();
      return finish(key, stage.onRecord(value, states));
    },
    onExpiry: (expiry, { states }) => {
      const earlyMs = expiry.timestamp - kernel.wallMs();
      if (earlyMs > 0 && world.hasTrueTimestamps) {
        kernel.fail(new Violation(`${expiry.name} of ${expiry.key} expires ${earlyMs} ms early`));
      }
      return finish(expiry.key, stage.onExpiry(expiry, states));
    },
  });
}

/** Throws if a report is wrong, and names what is still missing. */
async function compare(
  world: World,
  log: Stratalog,
  writer: DeviceWriter,
): Promise<readonly string[]> {
  const devices = await readDevices(log, writer);
  const unfinished = devices.filter((device) => !isFinished(device));
  if (unfinished.length > 0) return unfinished.map(({ key }) => `${key} is not reported as lost`);
  for (const { group: topic } of [WATCHERS, REPORTERS]) {
    const view = await log.materialize({ topic, fold: (_, { value }) => value?.length });
    if (view.size > 0) return [`${view.size} states of the ${topic} have not expired`];
  }
  for (const device of devices) {
    checkOnce(device);
    if (!world.hasTrueTimestamps) world.coverage.add("deadlines under a wrong clock");
    else world.coverage.add("report that the model determines", checkExact(device).length);
  }
  return [];
}

async function readDevices(log: Stratalog, writer: DeviceWriter): Promise<readonly Device[]> {
  const read = <Value>(topic: string) =>
    Array.fromAsync(log.replay({ topic, key: string, value: nonNull(json<Value>()) }));
  const inputs = await Promise.all(INPUTS.map((topic) => read<Signal>(topic)));
  const signals = Map.groupBy(inputs.flat(), ({ key }) => key ?? "");
  const reports = Map.groupBy(await read<Report>(REPORTERS.output), ({ key }) => key);
  return [...signals].map(([key, records]) => ({
    key,
    signals: records
      .map(({ value, timestamp: timeMs }) => ({
        value,
        timeMs,
        writtenMs: writer.writtenMs(key, value.serial),
      }))
      .toSorted((a, b) => a.timeMs - b.timeMs),
    reports: (reports.get(key) ?? []).map(({ value }) => value),
  }));
}
