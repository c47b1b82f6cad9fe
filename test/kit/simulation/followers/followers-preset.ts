import { present } from "@stratalog/base";
import type { Producer } from "@stratalog/client";
import { checkHistory, type Dice, must, SimulationFailure } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { ClientNetwork } from "../runner/client-network.ts";
import { ClientProcess } from "../runner/client-process.ts";
import { ClientSlot } from "../runner/client-slot.ts";
import { Coverage } from "../runner/coverage.ts";
import type { Ending } from "../runner/ending.ts";
import { Faults } from "../faults/faults.ts";
import { endAfter } from "../transactions/readers.ts";
import { writeWithSdk } from "../transactions/sdk-writer.ts";
import {
  judgeHistory,
  passStorm,
  prepareWorld,
  type TransactionRunReport,
} from "../transactions/transactions-preset.ts";
import { World } from "../runner/world.ts";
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
  "fault death",
  "copy adopted",
  ...[...OUTAGES, "removed"].map((how) => `follower ${how}`),
];
/** A few trips over the network, and less than the time between two heartbeats of Raft. */
const PROMPT_MS = 20;
/** The time in which a reader must leave a follower that no longer gets records. */
const ESCAPE_MS = 8_000;
const EVENTS_MAX = 300_000;

/**
 * Whole brokers serve readers of the SDK in their racks through faults, all drawn from one seed.
 * Throws `SimulationFailure` when a reader gets a wrong record, misses one, or waits too long.
 */
export async function runFollowers(seed: number): Promise<TransactionRunReport> {
  const world = new World(seed, shapeOf);
  const { kernel, dice } = world;
  using cluster = world.cluster;
  const coverage = new Coverage(COVERED);
  kernel.onEvent = () => must(kernel.eventCount < EVENTS_MAX, "something spins");
  for (const machine of cluster.machines) {
    machine.settings = [...machine.settings, `rack=${rackOfBroker(machine.id)}`];
  }
  try {
    await prepareWorld(world);
    const network = new ClientNetwork(world);
    const readers = new RackReaders(world, network, coverage);
    const writers = [
      new ClientSlot(world, network, "sdk", (process) => writeWithSdk(process, true)),
      new ClientSlot(world, network, "plain", (process) =>
        writePlainly(process).catch((error) => endAfter(process, error)),
      ),
    ];
    const clients = [...writers, ...readers.slots];
    const faults = new Faults(world, network, clients, { steps: STEPS });
    const slow = { broker: dice.pick(cluster.machines).id, delayMs: dice.pick([100, 300]) };
    if (dice.oneIn(2)) delayAppends(world, slow, () => world.isStormy);
    world.isStormy = true;
    for (const client of clients) client.start();
    const ending = await passStorm(world, network, faults, writers);
    coverage.add(await checkWaits(new ClientProcess(world, network, "probe"), readers, ending));
    // These readers fail when retention overtakes them, so it excuses no skipped record. The
    // history mentions deletions only after `finish`.
    const { anomalies } = checkHistory(world.history);
    for (const { kind, text } of anomalies) must(kind !== "reader-skips", `${kind}: ${text}`);
    await ending.finish([]);
    judgeHistory(world);
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  for (const [name, count] of world.coverage.counts) if (count > 0) coverage.add(name, count);
  return { eventCount: kernel.eventCount, simulatedMs: world.nowMs, covered: coverage.counts };
}

function shapeOf(dice: Dice) {
  const unused = { hasPipeline: false, hasQueue: false, compacts: false, deletesTopic: false };
  const stormMs = dice.pick([1_500, 2_000, 3_500]);
  return { ...unused, trims: dice.oneIn(2), moves: dice.oneIn(3), lateOdds: 60, stormMs };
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
  const how = world.shape.moves ? "removed" : dice.pick(OUTAGES);
  cluster.note(`follower ${follower} is ${how}`);
  await outages[how]();
  await arrivesWithin(ESCAPE_MS, `follower ${how}`);
  isOver = true;
  cluster.network.heal();
  node.resume();
  return `follower ${how}`;
}
