import { setTimeout as delay } from "node:timers/promises";
import type { BrokerProcess } from "../clusters/broker-process.ts";

/** Starts brokers together, and resolves when all are ready. */
export async function start(...brokers: readonly BrokerProcess[]): Promise<void> {
  await Promise.all(brokers.map((broker) => broker.spawn()));
  await Promise.all(brokers.map((broker) => broker.ready()));
}

/** Ends brokers with `kill -9`, and starts them again at once. */
export function crash(...brokers: readonly BrokerProcess[]): Promise<void> {
  return crashFor(0, ...brokers);
}

/** Ends brokers with `kill -9`, and starts them again after they were down for `downMs`. */
export async function crashFor(
  downMs: number,
  ...brokers: readonly BrokerProcess[]
): Promise<void> {
  await Promise.all(brokers.map((broker) => broker.kill()));
  await delay(downMs);
  await start(...brokers);
}

/** Freezes a process with SIGSTOP, as a long garbage collection does, and then lets it continue. */
export async function pause(
  victim: Pick<BrokerProcess, "signal">,
  durationMs: number,
): Promise<void> {
  victim.signal("SIGSTOP");
  await delay(durationMs);
  victim.signal("SIGCONT");
}
