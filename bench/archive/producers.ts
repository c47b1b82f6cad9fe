import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { Stratalog } from "@stratalog/client";
import { median } from "../../test/kit/observers/statistics.ts";
import { openLoopTimes } from "../canonical/open-loop.ts";
import { percentilesOf } from "../canonical/task.ts";

/** 8 MB a second into one partition: an object is uploaded every other second. */
const LOAD = { count: 5_000, perSecond: 1_000 };
const VALUE_BYTES = 8 * 1024;
/** For the last upload of a round to end. */
const PAUSE_MS = 1_500;

/** Sends the same open loop to a plain and an archived topic, in turn. The first pair warms up. */
export async function measureProducers(log: Stratalog, roundCount: number): Promise<void> {
  await log.admin().createTopic({ name: "plain", tieredStorage: false });
  await log.admin().createTopic({ name: "archived", config: { "remote.storage.enable": "true" } });
  await using producer = log.producer();
  const value = randomBytes(VALUE_BYTES);
  const p99Of = async (topic: string): Promise<number> => {
    const timesMs = await openLoopTimes(LOAD, () => producer.send({ topic, value }));
    await delay(PAUSE_MS);
    return percentilesOf(timesMs).p99;
  };
  const pairs: { readonly plainMs: number; readonly archivedMs: number }[] = [];
  for (let round = 0; round <= roundCount; round++) {
    const earlyMs = round % 2 === 0 ? await p99Of("archived") : undefined;
    const plainMs = await p99Of("plain");
    const archivedMs = earlyMs ?? (await p99Of("archived"));
    if (round > 0) pairs.push({ plainMs, archivedMs });
  }
  const factor = median(pairs.map(({ plainMs, archivedMs }) => archivedMs / plainMs));
  const shown = pairs.map((one) => `${one.archivedMs.toFixed(1)}/${one.plainMs.toFixed(1)}`);
  console.log(
    `p99 of producers: ${factor.toFixed(2)} times (archived/plain ${shown.join(", ")} ms)`,
  );
}
