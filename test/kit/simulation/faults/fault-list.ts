import { STORE_FAULTS } from "@stratalog/object-store/testing";
import { CALL } from "../changing-cluster.ts";
import type { ClientNetwork } from "../runner/client-network.ts";
import type { ClientSlot } from "../runner/client-slot.ts";
import { nameOf, type World } from "../runner/world.ts";
import type { DataLoss } from "./data-loss.ts";
import type { Disks } from "./disks.ts";
import { deleteRecords, deleteTopic, movePartition, operate, startScrub } from "./operator.ts";
import { OUTAGE_MS_MAX, type Outages } from "./outages.ts";
import type { RolledBackDisk } from "./rolled-back-disk.ts";

/** What faults act with. */
export interface FaultTools {
  readonly world: World;
  readonly network: ClientNetwork;
  readonly outages: Outages;
  readonly disks: Disks;
  readonly loss: DataLoss;
  readonly rollback: RolledBackDisk;
  /** How wrong a wall clock may be. */
  readonly skewsMs: readonly number[];
}

export type Fault = (tools: FaultTools, broker: number, client?: ClientSlot) => unknown;

const LONG_OUTAGE_MS_MAX = 6_000;

/** Every fault of every preset. Each is something that an operator or a failing machine could do. */
export const FAULTS = {
  // Machines
  "power cut": ({ outages }, id) => outages.crash(id),
  "power cut of all": ({ outages, world }) =>
    world.cluster.machines.map(({ id }) => outages.crash(id)),
  kill: ({ outages }, id) => outages.kill(id),
  pause: ({ outages }, id) => outages.pause(id),
  // The broker may then find its log behind the leader's start.
  "long outage": ({ outages, world: { cluster } }, id) =>
    cluster.serving.length === cluster.machines.length && outages.crash(id, LONG_OUTAGE_MS_MAX),
  "crash in a repair": ({ disks, world }, id) => {
    disks.crashIn("a repair", id);
    startScrub(world, id);
  },
  "crash in an erasure": ({ disks, world }, id) =>
    disks.crashIn(world.dice.pick(["a rewrite", "a purge of the WAL", "a confirmation"]), id),
  // Schedules follow the clocks of a majority.
  "clock jump": (tools, id) =>
    setClocks(tools, tools.world.dice.oneIn(2) ? [id] : [id, ...tools.outages.others(id)]),
  "boot with a wrong clock": (tools, id) => {
    const { cluster, dice } = tools.world;
    if (!tools.outages.crash(id)) return;
    cluster.machine(id).node.skew.monotonicMs = dice.below(1_000_000);
    setClocks(tools, [id]);
  },

  // Networks
  isolation: ({ outages }, id) => outages.cut(id, outages.others(id)),
  "cut link": ({ outages, world }, id) => outages.cut(id, [world.dice.pick(outages.others(id))]),
  "isolated leader": ({ outages, world }) =>
    withLeader(world, (leader) => outages.cut(leader, outages.others(leader), 2 * OUTAGE_MS_MAX)),
  // The broker still answers the others, and only its acknowledgements are missing.
  "lagging replica": ({ outages, world }, id) =>
    withLeader(world, (leader) => {
      if (leader !== id) world.cluster.network.cut(id, leader);
      outages.last(() => world.cluster.network.heal(), 2 * OUTAGE_MS_MAX);
    }),
  // The broker sleeps through an election, and then hears its clients before the other brokers.
  "replaced leader": ({ outages, world: { cluster, kernel } }, id) => {
    const { node } = cluster.machine(id);
    for (const other of outages.others(id)) cluster.network.cut(other, id);
    node.pause();
    kernel.schedule(950, () => node.resume());
    kernel.schedule(1_050, () => cluster.network.heal());
  },
  "broken streams": ({ network }, id) => network.breakStreams(id),

  // Storage
  "full disk": ({ outages }, id) => outages.fill(id),
  "slow disk": ({ disks }, id) => disks.slowDown(id),
  "replaced disk": ({ loss, network }, id) => loss.replaceDisk(id) && network.loseBroker(id),
  "rolled-back disk": ({ rollback, world }, id) => world.spawn(rollback.strike(id)),
  damage: ({ loss, world }) => {
    for (const place of world.places()) loss.damage(place);
  },
  "damaged index": ({ disks }, id) => disks.damageIndex(id),
  "stalled index": ({ disks }, id) => disks.stallIndex(id),
  "deleted index": ({ outages, disks, world }, id) => {
    outages.crash(id);
    world.spawn(disks.deleteIndexes(id));
  },
  "failing archive": ({ outages, world: { store, dice } }) => {
    store.set(dice.pick(STORE_FAULTS), dice.pick([0.3, 1]));
    outages.last(() => store.heal(), LONG_OUTAGE_MS_MAX);
  },

  // Operators
  transfer: ({ world }, broker) =>
    operate(world, ({ drains }) => drains.change({ broker, durationMs: 300 }, CALL), broker),
  move: ({ world }) => movePartition(world),
  scrub: ({ world }, id) => startScrub(world, id),
  "scrub of all": ({ world, loss }) => world.spawn(loss.age()),
  "deleted topic": ({ world }) => deleteTopic(world),
  "deleted records": ({ world }) => deleteRecords(world),
  "abort by an operator": ({ world }, id, client) =>
    client && operate(world, ({ transactions }) => transactions.abort(client.name, CALL), id),

  // Clients
  "second instance": (_tools, _id, client) => client?.start(),
  "death of a client": (_tools, _id, client) => client?.kill(),
  "pause of a client": ({ world }, _id, client) =>
    client?.pause(world.dice.below(2 * OUTAGE_MS_MAX)),
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** A fault that is listed more often is drawn more often. */
export function weighted(
  weights: Partial<Record<FaultName, number | false>>,
): readonly FaultName[] {
  return Object.entries(weights).flatMap(([name, weight]) =>
    Array.from({ length: Number(weight) }, () => name as FaultName),
  );
}

/** The weights that most presets begin with. */
export const USUAL_FAULTS = {
  "power cut": 4,
  isolation: 4,
  transfer: 4,
  "cut link": 2,
  pause: 2,
  "death of a client": 2,
  "pause of a client": 2,
  "power cut of all": 1,
  "full disk": 1,
} as const;

function withLeader(world: World, strike: (leader: number) => void): void {
  const replicas = world.cluster.replicasOf(nameOf(world.dice.pick(world.places())));
  const leader = [...replicas.values()].find(({ hosted }) => hosted.service?.isLeader);
  if (leader !== undefined) strike(leader.id);
}

function setClocks({ world, outages, skewsMs }: FaultTools, brokers: readonly number[]): void {
  const skewMs = world.dice.pick(skewsMs);
  for (const { node } of brokers.map((id) => world.cluster.machine(id))) {
    node.skew.wallMs = skewMs;
    outages.last(() => (node.skew.wallMs = 0), Infinity);
  }
  const wrong = world.cluster.machines.filter(({ node }) => node.skew.wallMs !== 0);
  if (2 * wrong.length > (world.plan.founders ?? 3)) world.hasTrueTimestamps = false;
  world.cluster.note(`the clocks of ${brokers.join()} are off by ${skewMs} ms`);
}
