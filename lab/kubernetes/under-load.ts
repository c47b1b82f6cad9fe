import assert from "node:assert/strict";
import { type Admin, connect } from "@stratalog/client";
import {
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "../../test/kit/loads/acknowledged-load.ts";
import { Phases, RELENTLESS } from "../rolling-restart/phases.ts";
import { type Release, SERVICE } from "./release.ts";
import { say } from "./say.ts";

const TOPIC = "orders";
const PARTITION_COUNT = 10;

function changes(release: Release, admin: Admin): Record<string, () => Promise<void>> {
  const resize = (replicas: number) => async (): Promise<void> => {
    await release.upgrade({ replicas });
    await release.awaitSize(admin, replicas);
  };
  return {
    rolled: () => release.upgrade({ config: { "retention.ms": 604_800_000 } }),
    "grown to five": resize(5),
    "shrunk to three": resize(3),
    "grown again": resize(5),
    "given a new certificate": async () =>
      release.awaitCertificate(await release.renewCertificate(), 5),
  };
}

/** Changes the release while a producer sends, and rejects if that lost records or had to wait. */
export async function underLoad(release: Release, rate: number, limitMs: number): Promise<void> {
  await using client = connect({ brokers: [`${SERVICE}:9095`], ...(await release.install()) });
  say("installed");
  await client.admin().createTopic({ name: TOPIC, partitions: PARTITION_COUNT });
  using sends = new AcknowledgedLoad(client, TOPIC, { ...RELENTLESS, recordsPerSecond: rate });
  const phases = new Phases();
  for (const [phase, change] of Object.entries(changes(release, client.admin()))) {
    phases.begin(phase);
    await change();
    say(phase);
  }
  await sends.stop();
  const [{ sentCount }, longestMs] = [sends, phases.longestMs(sends.acknowledged)];
  for (const [phase, tookMs] of longestMs) say(`longest send while ${phase}: ${tookMs} ms`);
  const records = await replayAll(client, TOPIC);
  const faults = {
    lost: missing(sends.acknowledged, records),
    doubled: doubled(records),
  };
  const counts = Object.entries(faults).map(([what, { length }]) => `${length} ${what}`);
  say(`${sentCount} records, ${sends.acknowledged.length} acknowledged, ${counts.join(", ")}`);
  sends.throwIfFailed();
  assert.deepEqual(Object.values(faults).flat().slice(0, 5), []);
  assert.equal(await release.restartCount(), 0, "containers were restarted");
  assert.ok(Math.max(...longestMs.values()) <= limitMs, `a send took more than ${limitMs} ms`);
}
