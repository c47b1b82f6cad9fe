import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { crash, crashFor, pause, start } from "../../test/kit/faults/broker-faults.ts";
import { leaderOf, moveLeader } from "../queues/scenario.ts";
import type { FaultTable, Run, Scene } from "./run.ts";

export const KILLS = ["kill", "kill of a leader", "kill of all"];
export const CUTS = ["isolation", "isolated leader", "cut link", "cut clients"];
export const MOVES = ["move", "kill in a move"];

/** The faults that any preset may list. A kill is SIGKILL, and a freeze is SIGSTOP. */
export const FAULTS: FaultTable = {
  kill: ({ victim, durationMs }) => crashFor(durationMs, victim),
  "kill of a leader": (scene) => atLeader("kill", scene),
  "kill of all": ({ run }) => crash(...run.cluster.brokers),
  freeze: ({ victim, durationMs }) => pause(victim, durationMs),
  "frozen leader": (scene) => atLeader("freeze", scene),
  isolation: ({ run, victim, durationMs }) => delay(durationMs).then(isolate(run, victim)),
  "isolated leader": (scene) => atLeader("isolation", scene),
  "cut link": ({ run, victim: { plan }, durationMs }) =>
    delay(durationMs).then(run.network.peers.cut(plan.id, [1 + (plan.id % 3)])),
  "cut clients": ({ run, victim, durationMs }) =>
    delay(durationMs).then(run.network.cutClients(victim.plan.id)),
  "deleted index": async ({ run, victim, dice }) => {
    const victims = dice.pick([[victim], run.cluster.brokers]);
    await Promise.all(victims.map((broker) => wipe(broker, "data/indexes")));
    await start(...victims);
  },
  "replaced disk": async ({ run, victim }) => {
    await run.healthy();
    await wipe(victim, "data");
    // The controller refuses this until it has noticed that the broker is down.
    const replace = () => run.client.admin().replaceBroker(victim.plan.id);
    await Promise.all([
      start(victim),
      run.reach(() =>
        replace().then(
          () => [],
          (error) => [String(error)],
        ),
      ),
    ]);
  },
  move: async (scene) => moveLeader(scene.run, await drawPlace(scene)),
  "kill in a move": async (scene) => {
    const [{ run, dice, victim }, place] = [scene, await drawPlace(scene)];
    const killed = dice.pick([victim, await leaderOf(run, place.topic, place.partition)]);
    await moveLeader(run, place, () => delay(dice.below(500)).then(() => crash(killed)));
  },
};

/** Each makes a broker unavailable, until the returned function is called. */
export const OUTAGES = {
  down: (_run: Run, victim: BrokerProcess) => victim.kill().then(() => () => start(victim)),
  "cut off": isolate,
  frozen: (_run: Run, victim: BrokerProcess) => {
    victim.signal("SIGSTOP");
    return () => victim.signal("SIGCONT");
  },
};

/** Cuts the links between a broker and all others. Its clients still reach it. */
function isolate({ network, cluster }: Run, victim: BrokerProcess): () => void {
  const others = cluster.brokers.filter((broker) => broker !== victim).map(({ plan }) => plan.id);
  return network.peers.cut(victim.plan.id, others);
}

async function wipe(broker: BrokerProcess, folder: string): Promise<void> {
  await broker.kill();
  await rm(join(broker.plan.directory, folder), { recursive: true, force: true });
}

async function drawPlace({ run, dice, topic }: Scene) {
  const { partitions } = await run.client.admin().describeTopic(topic);
  return { topic, partition: dice.below(partitions.length) };
}

async function atLeader(fault: string, scene: Scene): Promise<void> {
  const { topic, partition } = await drawPlace(scene);
  const victim = await leaderOf(scene.run, topic, partition);
  scene.run.note(`the fault strikes broker ${victim.plan.id}, which leads ${topic}/${partition}`);
  await FAULTS[fault]!({ ...scene, victim });
}
