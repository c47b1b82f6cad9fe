import { present } from "@stratalog/base";
import type { Producer } from "@stratalog/client";
import { checkHistory, type Dice, must } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { weighted } from "../faults/fault-list.ts";
import { type ClientProcess, endAfter } from "../runner/client-process.ts";
import type { Ending } from "../runner/ending.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import type { World } from "../runner/world.ts";
import { writeWithSdk } from "../transactions/sdk-writer.ts";
import { TransactionsEnding } from "../transactions/transactions-ending.ts";
import {
  eventsTopic,
  startCoordinators,
  TRANSACTION_FAULTS,
} from "../transactions/transactions-preset.ts";
import { RackReaders, rackOfBroker, READ_TOPIC } from "./rack-readers.ts";

const STEPS = ["sent to a follower", "sent to the leader", "push", "batch", "transaction.settle"];
/** Removal is a further outage, which needs a fourth broker. */
const OUTAGES = ["cut off", "cut off from the leader", "behind", "frozen"] as const;
const COVERED = [
  "read from a follower during faults",
  "sent to a follower",
  "sent to the leader",
  "aborted",
  "overtaken by retention",
  "fault isolation",
  "fault power cut",
  "copy adopted",
  ...[...OUTAGES, "removed"].map((how) => `follower ${how}`),
];
/** A few trips over the network, and less than the time between two heartbeats of Raft. */
const PROMPT_MS = 20;
/** The time in which a reader must leave a follower that no longer gets records. */
const ESCAPE_MS = 8_000;

/** Readers in the racks of followers get no wrong record, miss none, and never wait too long. */
export function followersPreset(dice: Dice): Plan {
  const [trims, hasSpare] = [dice.oneIn(2), dice.oneIn(3)];
  return {
    hasSpare,
    topics: [eventsTopic(trims)],
    workloads: [{ open: (simulation) => openRackReads(simulation, trims) }],
    faults: weighted({
      ...TRANSACTION_FAULTS,
      "deleted records": trims && 6,
      move: hasSpare && 20,
    }),
    steps: STEPS,
    lateOdds: 60,
    stormMs: dice.pick([1_500, 2_000, 3_500]),
    covered: COVERED,
  };
}

function openRackReads(simulation: Simulation, trims: boolean): WorkloadRun {
  const { world, ending } = simulation;
  const { cluster, coverage, dice } = world;
  for (const machine of cluster.machines) {
    machine.settings = [...machine.settings, `rack=${rackOfBroker(machine.id)}`];
  }
  simulation.writer("sdk", (process) => writeWithSdk(process, true));
  simulation.writer("plain", (process) =>
    writePlainly(process).catch((error) => endAfter(process, error)),
  );
  const readers = new RackReaders(simulation, trims);
  const slow = { broker: dice.pick(cluster.machines).id, delayMs: dice.pick([100, 300]) };
  if (!dice.oneIn(3)) delayAppends(world, slow, () => world.isStormy);
  return {
    prepare: () => startCoordinators(world),
    check: async () => {
      coverage.add(await checkWaits(simulation.process("probe"), readers, ending));
      // These readers fail when retention overtakes them, so it excuses no skipped record. The
      // history mentions deletions only after `finish`.
      const { anomalies } = checkHistory(world.history);
      for (const { kind, text } of anomalies) must(kind !== "reader-skips", `${kind}: ${text}`);
      await new TransactionsEnding(simulation, { trims }).finish([]);
    },
  };
}

/** Makes a broker's followers lag, although heartbeats and calls still reach it in time. */
function delayAppends(
  { cluster: { network }, kernel }: World,
  slow: { readonly broker: number; readonly delayMs: number },
  isOn: () => boolean,
): void {
  const { detour } = network;
  network.detour = (from, to, message, deliver) => {
    const isLate = isOn() && to === slow.broker && message.lane === "bulk";
    if (isLate) kernel.schedule(slow.delayMs, deliver);
    return isLate || detour?.(from, to, message, deliver) === true;
  };
}

/** Stores a new value outside of transactions, and returns it. */
async function sendPlainly(
  { world, instance }: ClientProcess,
  producer: Producer,
  partition: number,
): Promise<string> {
  const record = { topic: READ_TOPIC, partition, value: `${instance}/${world.next()}` };
  world.record({ type: "send", instance, ...record });
  const { offset } = await producer.send(record);
  world.record({ type: "ack", ...record, offset: Number(offset) });
  return record.value;
}

async function writePlainly(process: ClientProcess): Promise<void> {
  const { world } = process;
  const producer = process.sdk().producer();
  while (world.isStormy) {
    await sendPlainly(process, producer, world.dice.below(2));
    await process.sleep(world.dice.pick([0, 20, 200]));
  }
}

/**
 * After the faults, readers return to their racks, get a quiet partition's last record promptly,
 * and leave a follower whose outage does not end. Returns the kind of that outage.
 */
async function checkWaits(
  process: ClientProcess,
  readers: RackReaders,
  ending: Ending,
): Promise<string> {
  const { world } = process;
  const { cluster, dice } = world;
  const producer = process.sdk().producer();
  const replicas = () => cluster.brokersOf(`${READ_TOPIC}/0`);
  const arrivesWithin = async (limitMs: number, what: string): Promise<void> => {
    const waiting = readers.running;
    const value = await cluster.settled(sendPlainly(process, producer, 0));
    const late = () => waiting.find(({ delivered }) => !delivered.has(value))?.instance;
    await cluster.until(() => late() === undefined, limitMs);
    must(late() === undefined, `${what}: ${late()} lacks ${value} after ${limitMs} ms`);
  };
  // Retention would delete the record that a reader waits for.
  await ending.reach(async () => {
    const change = { name: READ_TOPIC, set: {}, reset: ["retention.ms"] };
    await cluster.services.topics.alterConfig(change, CALL);
    return ending.unstable();
  });
  await ending.reach(async () => {
    const value = await sendPlainly(process, producer, 0);
    await process.sleep(200);
    if (readers.slots.some(({ isRunning }) => !isRunning)) return ["a reader keeps failing"];
    return readers.running.flatMap(({ instance, home, delivered }) => {
      const isRight = replicas().includes(home)
        ? delivered.get(value) === home
        : delivered.has(value);
      return isRight ? [] : `${instance} does not read in its rack`;
    });
  });
  await arrivesWithin(PROMPT_MS, "quiet partition");

  const follower = dice.pick(replicas().filter((id) => readers.follows(id, 0)));
  const leader = present(
    replicas().find((id) => !readers.follows(id, 0)),
    "a leader",
  );
  const others = cluster.machines.map(({ id }) => id).filter((id) => id !== follower);
  const { node } = cluster.machine(follower);
  const move = { topic: READ_TOPIC, partition: 0, brokers: others, isDryRun: false };
  let isOver = false;
  const outages = {
    "cut off": () => others.forEach((id) => cluster.network.cut(id, follower)),
    "cut off from the leader": () => cluster.network.cut(leader, follower),
    behind: () => delayAppends(world, { broker: follower, delayMs: 2 * ESCAPE_MS }, () => !isOver),
    frozen: () => node.pause(),
    removed: async () => {
      // The controller refuses the move until it has heard that a full disk has room again, and
      // while a move from the time of the faults is unfinished.
      const unlessEarly = (error: Error): readonly string[] => {
        if (!/has room for|are changing/.test(error.message)) throw error;
        return [error.message];
      };
      await ending.reach(() =>
        cluster.services.repairs.move(move, CALL).then(() => [], unlessEarly),
      );
      await ending.reach(() => (replicas().includes(follower) ? ["the move hangs"] : []));
    },
  };
  const how = world.plan.hasSpare ? "removed" : dice.pick(OUTAGES);
  cluster.note(`follower ${follower} is ${how}`);
  await outages[how]();
  await arrivesWithin(ESCAPE_MS, `follower ${how}`);
  isOver = true;
  cluster.network.heal();
  node.resume();
  return `follower ${how}`;
}
