import { DAY_MS, HOUR_MS } from "./topic-model.ts";
import { FIRST, SECOND } from "./versions.ts";
import type { Year } from "./year.ts";

const WEEKEND_MS = 64 * HOUR_MS;
/** Long enough for a compaction, and for a tombstone to expire after that. */
export const MONTHS_MS = 80 * DAY_MS;

/** What happens to a running service. It is restarted after each of these. */
export const EVENTS = {
  "changed retention": ({ operator }) => operator.changeRetention(),
  "changed retention of tombstones": ({ operator }) => operator.changeTombstoneRetention(),
  "changed topic setting": ({ operator }) => operator.changeOtherSetting(),
  "changed queue": ({ operator }) => operator.changeQueue(),
  "compaction turned on": ({ operator }) => operator.turnCompactionOn(),
  "new topic": ({ operator }) => operator.createTopic(),
  "new partition": ({ operator }) => operator.addPartition(),
  "deleted records": ({ operator }) => operator.deleteRecords(),
  "restart of the brokers": restartBrokers,
  "weekend's outage": (year) => stayDown(year, WEEKEND_MS),
  "outage of months": (year) => stayDown(year, MONTHS_MS),
  rollback: rollBack,
  "two versions side by side": runSideBySide,
} satisfies Record<string, (year: Year) => Promise<void>>;

export type EventName = keyof typeof EVENTS;

async function stayDown(year: Year, durationMs: number): Promise<void> {
  await year.service.stop();
  await year.pass(durationMs, () => year.traffic.sendSome(4));
}

async function rollBack(year: Year): Promise<void> {
  if (year.version === FIRST) {
    year.version = SECOND;
    await year.restart();
  }
  year.version = FIRST;
}

async function runSideBySide(year: Year): Promise<void> {
  await year.start(year.otherVersion);
  await year.traffic.sendSome(2);
  await year.check();
  if (!year.scene.dice.oneIn(3)) year.version = year.otherVersion;
  await year.service.stop(year.otherVersion);
  await year.check();
}

async function restartBrokers({ scene, service }: Year): Promise<void> {
  const { cluster } = scene.world;
  const ids = cluster.machines.map(({ id }) => id);
  await service.stop();
  for (const id of ids) {
    cluster.crash(id);
    scene.network.loseBroker(id);
  }
  await cluster.start(...ids);
}
