// Runs the rendered containers as processes. Pod N has the address 127.0.0.N.
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../kit/clusters/free-ports.ts";
import { RELEASE } from "../kit/outside/kubernetes/api-server.ts";
import { canRunKubernetes, Programs } from "../kit/outside/kubernetes/programs.ts";
import { DOMAIN, issueCertificate } from "../kit/outside/kubernetes/secrets.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { IMAGE, type LocalPod, Rendered } from "./rendered.ts";

const PODS = [1, 2, 3];
const CHART_PORTS = ["9093", "9095", "9096", "9644"];
const POD_HOST = new RegExp(`${RELEASE}-(\\d|\\{id\\})\\.${DOMAIN}`, "g");

async function localPods(programs: Programs) {
  const ports = await freePorts(CHART_PORTS.length);
  const tls = await issueCertificate(
    programs,
    PODS.map((id) => `127.0.0.${id}`),
  );
  const podOf = (id: number): LocalPod => ({
    id,
    root: join(programs.directory, `pod-${id}`),
    secrets: { "stratalog-tls": tls, "stratalog-admin": { password: "a password" } },
    relocate: (text) =>
      text
        .replaceAll(POD_HOST, "127.0.0.$1")
        .replaceAll("0.0.0.0", `127.0.0.${id}`)
        .replaceAll(/(?<=: ?)9\d{3}\b/g, (port) => String(ports[CHART_PORTS.indexOf(port)])),
  });
  const running = new Map<number, Programs>();
  const variables: string[] = [];
  const kill = async (ids: readonly number[]): Promise<void> => {
    for (const id of ids) await running.get(id)?.[Symbol.asyncDispose]();
  };
  return {
    kill,
    [Symbol.asyncDispose]: () => kill(PODS),
    init: async (chart: Rendered, id: number) =>
      await programs.run(["env", ...(await chart.prepare("initContainers", podOf(id)))]),
    async start(chart: Rendered, id: number): Promise<void> {
      const command = await chart.prepare("containers", podOf(id));
      if (variables.length === 0)
        variables.push(...command.slice(0, command.indexOf(process.execPath)));
      const pod = new Programs(podOf(id).root);
      running.set(id, pod);
      pod.serve("env", command);
    },
    async loseVolumes(ids: readonly number[]): Promise<void> {
      await kill(ids);
      for (const id of ids) await rm(join(podOf(id).root, "var"), { recursive: true, force: true });
    },
    /** Like `kubectl exec` in the first pod. */
    strata: (line: string, input?: string) =>
      programs.run(["env", ...variables, process.execPath, STRATA, ...line.split(" ")], input),
  };
}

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
    await pods.strata("topic create orders -p 1 --archive -c remote.upload.interval.ms=1000");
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
