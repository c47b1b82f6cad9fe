import { silentLogger } from "@stratalog/base";
import { connect, MemorySnapshotStore } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedClient, releasedProgram } from "../kit/repository/releases.ts";

const OLD = releasedProgram("0.5.0", "positions that are shared with 0.5.0") ?? "";
const topic = "mail";

it.skipIf(OLD === "").each([5, BUILD_FEATURE_LEVELS.max])(
  "shares positions with SDK 0.5.0 at level %i",
  async (level) => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    if (level === 5) cluster.broker(1).program = OLD;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    await using old = await releasedClient(OLD, cluster.addresses);
    await log.admin().createQueue({ name: topic, partitions: 1 });

    const store = new MemorySnapshotStore();
    const linked = (state) => {
      const item = state?.last ?? { count: 0 };
      item.count++;
      return state ?? { first: item, last: item };
    };
    for (const [round, client] of [old, log, old, log].entries()) {
      const job = JSON.stringify(await client.queue({ name: topic }).add({ key: "k", value: 1 }));
      for (const each of [old, log]) {
        expect((await each.queue({ name: topic }).get(JSON.parse(job))).state).toBe("waiting");
      }
      const plain = await client.materialize({ topic, store, fold: (count = 0) => count + 1 });
      expect([plain.get("k"), plain.foldedCount]).toEqual([round + 1, 1]);
      const view = await client.materialize({ topic, store, name: "linked", fold: linked });
      expect(view.get("k").first.count).toBe(round + 1);
    }

    const start = (client, from) => client.replay({ topic, from }).start();
    const older = await start(old, "latest");
    const cursor = await start(log, { cursor: older });
    const resumed = await start(old, { cursor }).catch((error) => error.details.subcode);
    expect(resumed).toBe(level === 5 ? older : "cursor-of-other-topic");
  },
);
