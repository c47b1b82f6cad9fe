import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { NAMESPACE, RELEASE } from "../../kit/outside/kubernetes/api-server.ts";
import { canRunKubernetes, Programs } from "../../kit/outside/kubernetes/programs.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { localPods, PODS } from "./local-pods.ts";
import { IMAGE, Rendered } from "./rendered.ts";

test.skipIf(!canRunKubernetes("one Service of the Helm chart"))(
  "a client that reaches one pod behind the shared Service uses all brokers",
  async () => {
    const programs = new Programs(await mkdtemp(join(tmpdir(), "stratalog-chart-")));
    onTestFinished(() => rm(programs.directory, { recursive: true }));
    const values = { ...IMAGE, kafka: { enabled: false }, sharedService: { enabled: true } };
    const chart = await Rendered.of(programs, values);
    await using pods = await localPods(programs, { isHidden: true });
    for (const id of PODS) await pods.start(chart, id);

    const [ca, password] = [join(programs.directory, "ca"), join(programs.directory, "password")];
    await writeFile(ca, pods.tls["ca.crt"]);
    await writeFile(password, "a password");
    // These are the options that the manual gives for a port forward.
    const options = [
      `--brokers=127.0.0.2:${pods.localPort(chart.sharedPort!)}`,
      "--user=admin",
      `--password-file=${password}`,
      `--tls-ca=${ca}`,
      `--tls-server-name=${RELEASE}.${NAMESPACE}.svc.cluster.local`,
    ];
    const strata = (line: string, input?: string) =>
      programs.run([process.execPath, STRATA, ...line.split(" "), ...options], input);

    await programs.until("the cluster is healthy", async () =>
      (await strata("cluster health")).startsWith("healthy"),
    );
    // With one replica each, the three partitions are on three brokers.
    await strata("topic create orders -p 3 --replication-factor 1");
    const { partitions } = JSON.parse(await strata("topic describe orders --json"));
    expect(partitions.flatMap(({ replicas }) => replicas).toSorted()).toEqual(PODS);
    for (const partition of [0, 1, 2]) {
      await strata(`produce orders --partition ${partition}`, `${partition}\n`);
    }
    expect((await strata("replay orders")).trim().split("\n").toSorted()).toEqual(["0", "1", "2"]);
  },
);
