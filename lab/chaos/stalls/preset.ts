import { deepStrictEqual } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { metricOf } from "../../../test/kit/clusters/hidden-cluster.ts";
import { AcknowledgedLoad } from "../../../test/kit/loads/acknowledged-load.ts";
import { LeaderWatch } from "../../../test/kit/observers/leader-watch.ts";
import type { Preset } from "../run.ts";

const MIB = 1024 * 1024;
const [TOPIC, PARTITIONS, VALUE] = ["stalls", 12, "x".repeat(1_024)];
const [STALL_MS, CALM_MS, AGREE_MS_MAX] = [200, 3_000, 30_000];

export const stalls: Preset = (_dice, { rate = 1_000 }) => ({
  settings: {
    "auto.leader.rebalance.enable": "false",
    "wal.file.bytes": 64 * MIB,
    "wal.checkpoint.interval.ms": 30_000,
    // A long run must not fill the disk.
    "segment.bytes": 16 * MIB,
    "retention.bytes": 32 * MIB,
  },
  faults: ["freeze"],
  durationsMs: [STALL_MS],
  roundCount: 20,
  async open({ client, cluster: { brokers } }, roundCount) {
    await client.admin().createTopic({ name: TOPIC, partitions: PARTITIONS });
    const watch = new LeaderWatch(brokers, TOPIC);
    const elections = async () => ({
      epochs: (await watch.agreement(brokers, AGREE_MS_MAX)).map((each) => each.leaderEpoch),
      won: await Promise.all(brokers.map((one) => metricOf(one, "stratalog_raft_elected_total"))),
    });
    const pace = { partitionCount: PARTITIONS, recordsPerSecond: rate, inFlightMax: 200 };
    const records = { record: () => ({ value: VALUE }), onAcknowledged: () => {} };
    const load = new AcknowledgedLoad(client, TOPIC, { ...pace, ...records });
    const before = await delay(CALM_MS).then(elections);
    const check = async () => {
      deepStrictEqual(await elections(), before);
      await load.stop();
      load.throwIfFailed();
      return { "stalls that caused no election and no failed send": roundCount };
    };
    return { topics: [TOPIC], round: (strike) => strike().then(() => delay(CALM_MS)), check };
  },
});
