import { deepStrictEqual } from "node:assert";
import { CONTROLLER_GROUP, present } from "@stratalog/base";
import { CALL, ChangingCluster } from "./changing-cluster.ts";
import { leftovers } from "./leftovers.ts";
import { SteadyWriter } from "./steady-writer.ts";

/** The steps of a move, as the brokers log them. */
export const MOVE_STEPS = [
  "wanted",
  "copying",
  "copied",
  "opened",
  "adding",
  "catching-up",
  "promoting",
  "handing-over",
  "leaving-joint",
  "removing",
  "settled",
  "set-aside",
  "deleted",
] as const;

const ORDERS = { topic: "orders", partition: 0 };
const NOW = { isDryRun: false };
const TARGET = 4;
const OTHER_TARGET = 5;
const OUTAGE_MS = 5_000;

/** A move at the moment of a fault. */
interface Scene {
  readonly cluster: ChangingCluster;
  readonly leader: number;
  /** The broker that gives its replica up. */
  readonly source: number;
  readonly controller: number;
}

/** Strikes at once; the function that it returns lets time pass and ends the fault. */
type Fault = (scene: Scene) => () => Promise<unknown>;

function crash(victims: (scene: Scene) => readonly number[]): Fault {
  return (scene) => {
    const { cluster } = scene;
    for (const id of victims(scene)) cluster.crash(id);
    return async () => {
      await cluster.pass(cluster.random.below(OUTAGE_MS));
      await cluster.start(...victims(scene));
    };
  };
}

function cutTargetFrom(role: "leader" | "controller"): Fault {
  return (scene) => {
    const { network } = scene.cluster;
    if (scene[role] !== TARGET) {
      network.cut(TARGET, scene[role]);
      network.cut(scene[role], TARGET);
    }
    return () => scene.cluster.pass(OUTAGE_MS).then(() => network.heal());
  };
}

/** A second command of the operator. */
function command(run: (cluster: ChangingCluster) => Promise<unknown>): Fault {
  return ({ cluster }) =>
    () =>
      cluster.settled(run(cluster));
}

export const MOVE_FAULTS = {
  "leader crashes": crash(({ leader }) => [leader]),
  "target crashes": crash(() => [TARGET]),
  "source crashes": crash(({ source }) => [source]),
  "controller crashes": crash(({ controller }) => [controller]),
  "all crash": crash(({ cluster }) => cluster.machines.map(({ id }) => id)),
  "target is cut from the leader": cutTargetFrom("leader"),
  "target is cut from the controller": cutTargetFrom("controller"),
  "leader pauses": ({ cluster, leader }) => {
    const { node } = cluster.machine(leader);
    node.pause();
    return () => cluster.pass(OUTAGE_MS).then(() => node.resume());
  },
  "target is lost": ({ cluster }) => {
    cluster.wipe(TARGET);
    return () => Promise.resolve();
  },
  "source is lost": ({ cluster, source }) => {
    cluster.wipe(source);
    return () => Promise.resolve();
  },
  "move is cancelled": command(({ services }) => services.repairs.cancelMove(ORDERS, CALL)),
  "target is decommissioned": command(({ services }) =>
    services.repairs.decommission({ brokers: [TARGET], isLeaving: true, ...NOW }, CALL),
  ),
  "factor becomes 1": command(({ services }) =>
    services.repairs.alterReplicationFactor({ name: "orders", replicationFactor: 1, ...NOW }, CALL),
  ),
  "factor becomes 5": command(({ services }) =>
    services.repairs.alterReplicationFactor({ name: "orders", replicationFactor: 5, ...NOW }, CALL),
  ),
} satisfies Record<string, Fault>;

/** One fault at one step of a move. */
export interface MoveCell {
  readonly seed: number;
  readonly step: (typeof MOVE_STEPS)[number];
  readonly fault: keyof typeof MOVE_FAULTS;
}

/**
 * Moves the replica of a partition's leader to an empty broker while records are written, with a
 * fault at one step. Throws unless the cluster becomes whole with every record, also after a power
 * cut of all brokers. Resolves with whether the move came to that step.
 */
export async function runMoveCell(cell: MoveCell): Promise<boolean> {
  const settings = ["auto.replica.rebalance.enable=false"];
  using cluster = new ChangingCluster({ seed: cell.seed, founders: 3, joiners: 2, settings });
  return await cluster.explained(JSON.stringify(cell), moveWithFault(cluster, cell));
}

async function moveWithFault(cluster: ChangingCluster, cell: MoveCell): Promise<boolean> {
  await cluster.start(1, 2, 3);
  await cluster.createTopic();
  // An even seed fills several segments, which are copied; after an odd one Raft brings the log.
  const writer = new SteadyWriter(cluster, 0, () => (cell.seed % 2 === 0 ? 2_000 : 0));
  await cluster.start(TARGET, OTHER_TARGET);
  await cluster.until(() => writer.count >= 10);
  const source = present(cluster.leaderId(0), "a leader");
  const controller = present(
    cluster.services.leaders.leaderOf(CONTROLLER_GROUP),
    "a controller",
  ).leader;
  let endFault: ReturnType<Fault> | undefined;
  let isOver = false;
  cluster.onStep = ({ name, step }) => {
    isOver ||= step === "deleted";
    // A learner of so short a log is behind only while its records are held back.
    if (step === "adding" && cell.step === "catching-up") cluster.network.cut(source, TARGET);
    if (step === "catching-up") cluster.network.heal();
    if (name !== "orders/0" || step !== cell.step) return;
    cluster.onStep = undefined;
    // The delay decides whether the step has reached disks and peers.
    cluster.kernel.schedule(cluster.random.below(3) * cluster.random.fraction(), () => {
      const leader = cluster.leaderId(0) ?? source;
      cluster.note(`fault: ${cell.fault}`);
      endFault = MOVE_FAULTS[cell.fault]({ cluster, leader, source, controller });
    });
  };
  const brokers = cluster.brokersOf("orders/0").map((id) => (id === source ? TARGET : id));
  // The broker that takes the command may be the one that fails.
  cluster.services.repairs
    .move({ ...ORDERS, brokers, ...NOW }, CALL)
    .catch((error: unknown) => cluster.note(String(error)));
  await cluster.until(() => endFault !== undefined || (isOver && cluster.onStep !== undefined));
  await endFault?.();
  await cluster.reach(() => leftovers(cluster));
  if (/crash|cut|pauses/.test(cell.fault)) deepStrictEqual(cluster.brokersOf("orders/0"), brokers);
  await cluster.crashAndRestart();
  await writer.finish();
  await cluster.reach(() => leftovers(cluster));
  return endFault !== undefined;
}
