import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { canRunKubernetes, Programs } from "../../kit/outside/kubernetes/programs.ts";
import { localPods, PODS } from "./local-pods.ts";
import { IMAGE, Rendered } from "./rendered.ts";

test.skipIf(!canRunKubernetes("a restore by the Helm chart"))(
  "restore.clusterId restores a cluster once, however long it stays set",
  async () => {
    const programs = new Programs(await mkdtemp(join(tmpdir(), "stratalog-chart-")));
    onTestFinished(() => rm(programs.directory, { recursive: true }));
    const store = pathToFileURL(join(programs.directory, "store"));
    await mkdir(store);
    const values = {
      ...IMAGE,
      archive: { url: store.href },
      kafka: { enabled: false },
      external: { enabled: true },
    };
    await using pods = await localPods(programs);
    const shows = (line: string, text: RegExp) =>
      programs.until(`${line} shows ${text}`, async () => text.test(await pods.strata(line)));
    const status = async () => JSON.parse(await pods.strata("cluster status --json"));
    const archived = (id: string, offsets: RegExp) =>
      shows(
        `cluster restore --from ${store.href} --cluster-id ${id} ${programs.directory}/none`,
        offsets,
      );

    const original = await Rendered.of(programs, values);
    for (const id of PODS) await pods.start(original, id);
    await shows("cluster health", /^healthy/);
    await pods.strata("topic create orders -p 1 -c remote.upload.interval.ms=1000");
    await pods.strata("produce orders", "a\nb\n");
    const { clusterId } = await status();
    await archived(clusterId, /0 to 1/);
    const chart = await Rendered.of(programs, { ...values, restore: { clusterId } });
    await pods.kill(PODS);
    await expect(pods.init(chart, 3)).rejects.toThrow("may be newer than its archive");
    await pods.loseVolumes([1]);
    await expect(pods.init(chart, 1)).rejects.toThrow(/second cluster: \S+ does not answer/);

    await pods.loseVolumes(PODS);
    for (const id of [3, 2, 1]) {
      expect(await pods.init(chart, id)).toMatch(id === 1 ? /orders\/0 +0 to 1/ : /joins it/);
      await pods.start(chart, id);
    }
    await programs.until("the topic has three replicas", async () => {
      const { partitions } = JSON.parse(await pods.strata("topic describe orders --json"));
      return partitions[0].replicas.length === 3;
    });
    await shows("cluster health", /^healthy/);
    await pods.strata("produce orders", "c\n");
    const { clusterId: restoredId } = await status();

    await pods.kill([1]);
    expect(await pods.init(chart, 1)).toContain(`has the data of cluster ${restoredId}`);
    await pods.loseVolumes([1]);
    expect(await pods.init(chart, 1)).toContain(`cluster ${restoredId} is running`);
    expect(await pods.strata("replay orders")).toBe("a\nb\nc\n");
    await archived(restoredId, /0 to 2/);

    await pods.loseVolumes(PODS);
    await expect(pods.init(chart, 1)).rejects.toThrow(`already restored, as ${restoredId}`);
  },
);
