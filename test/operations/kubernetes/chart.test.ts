import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { repositoryRoot } from "../../kit/skips.ts";
import { ApiServer, RELEASE } from "../../kit/outside/kubernetes/api-server.ts";
import { canRunKubernetes, CHART, Programs } from "../../kit/outside/kubernetes/programs.ts";
import { startStrata } from "../../kit/strata/strata-process.ts";
import { IMAGE, type Manifest, Rendered, VALUES } from "./rendered.ts";
import { issueCertificate } from "../../kit/outside/kubernetes/secrets.ts";

const CASES = Object.entries(VALUES);

it("the chart has the version of the product", async () => {
  const read = async (path: string) => parse(await readFile(join(repositoryRoot, path), "utf8"));
  const { version } = await read("package.json");
  expect(await read("cluster/chart/Chart.yaml")).toMatchObject({ version, appVersion: version });
});

describe.skipIf(!canRunKubernetes("the Helm chart"))("the Helm chart", () => {
  let programs: Programs;
  const render = (values: object) => Rendered.of(programs, { ...IMAGE, ...values });

  beforeAll(async () => {
    programs = new Programs(await mkdtemp(join(tmpdir(), "stratalog-chart-")));
  });

  afterAll(async () => {
    await programs[Symbol.asyncDispose]();
    await rm(programs.directory, { recursive: true });
  });

  it.each([["no values", {}], ...CASES])("passes the lint with %s", async (_name, values) => {
    const command = ["helm", "lint", "--strict", CHART, "-f", "-"];
    expect(await programs.run(command, JSON.stringify(values))).toContain("0 chart(s) failed");
  });

  it.each(CASES)("gives each pod valid settings with %s", async (_name, values) => {
    const tls = await issueCertificate(programs, ["*.example.com", "127.0.0.1"]);
    const admin = { password: "a password" };
    const secrets = {
      "stratalog-tls": tls,
      "stratalog-admin": admin,
      "own-tls": tls,
      "own-admin": admin,
      "own-archive": { keys: "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n" },
    };
    const rendered = await render(values);
    for (let id = 1; id <= rendered.one("StatefulSet").spec.replicas; id++) {
      expect(await rendered.check(id, secrets)).toBe(`the settings of broker ${id} are valid\n`);
    }
  });

  it("leaves the backup's default to the brokers, unless a value decides", async () => {
    const textOf = async (archive: object) => {
      const rendered = await render({ archive: { url: "s3://bucket", ...archive } });
      return JSON.stringify(rendered.one("ConfigMap"));
    };
    expect(await textOf({})).not.toContain("remote.storage.default");
    expect(await textOf({ default: false })).toContain("remote.storage.default: false");
  });

  it("restarts pods for new settings, and not for growth", async () => {
    const podOf = async (values: object) => (await render(values)).one("StatefulSet").spec.template;
    const pod = await podOf({});
    expect(await podOf({ replicas: 7 })).toEqual(pod);
    expect(await podOf({ config: { "num.partitions": 2 } })).not.toEqual(pod);
  });

  it("lists all other pods for the one that restores", async () => {
    const peersOf = async (replicas: number) => {
      const { data } = (await render({ ...VALUES.everything, replicas })).one("ConfigMap");
      return data["peers"]!.match(/(?<=^https:[^.]+-)\d+/gm) ?? [];
    };
    expect([await peersOf(1), await peersOf(5)]).toEqual([[], ["2", "3", "4", "5"]]);
  });

  it.each([
    ["client", 9095, false],
    ["external", 9096, true],
  ])(
    "puts one Service before the %s listener, and lets that relay",
    async (name, port, enabled) => {
      const relaying = ({ settings }: Rendered) =>
        Object.entries(settings).filter(([key]) => key.endsWith(".relay"));
      const without = await render({ external: { enabled } });
      expect(relaying(without)).toEqual([]);
      expect(() => without.sharedPort).toThrow("there is no Service");
      const rendered = await render({ external: { enabled }, sharedService: { enabled: true } });
      expect(relaying(rendered)).toEqual([[`listeners.${name}.relay`, true]]);
      expect(rendered.sharedPort).toBe(port);
    },
  );

  it("gives the shared Service its values", async () => {
    const serviceOf = async (values: object) =>
      (await render(values)).one("Service", `${RELEASE}-shared`);
    const { annotations, sourceRanges } = VALUES.everything.sharedService;
    expect(await serviceOf(VALUES.everything)).toMatchObject({
      metadata: { annotations },
      spec: {
        type: "LoadBalancer",
        loadBalancerSourceRanges: sourceRanges,
        ports: [{ port: 443 }],
      },
    });
    expect((await serviceOf(VALUES["one Service"])).spec).toMatchObject({
      type: "NodePort",
      externalTrafficPolicy: "Cluster",
      ports: [{ nodePort: 30_095 }],
    });
  });

  it("needs no defaults for the shared Service, which reused values of an earlier chart lack", async () => {
    expect((await render({ sharedService: null })).objects).toEqual((await render({})).objects);
    const none = { type: null, port: null, nodePort: null, annotations: null, sourceRanges: null };
    expect(
      (await render({ sharedService: { ...none, annotations: null, enabled: true } })).objects,
    ).toEqual((await render({ sharedService: { enabled: true } })).objects);
  });

  it("adds a gateway without the brokers' credentials, and restarts no broker for it", async () => {
    const rendered = await render(VALUES.everything);
    const without = await render({ ...VALUES.everything, http: null });
    expect(() => without.one("Deployment")).toThrow("there is no Deployment");
    expect(rendered.one("StatefulSet")).toEqual(without.one("StatefulSet"));
    const { replicas, template } = rendered.one("Deployment").spec;
    const probe = { httpGet: { path: "/healthz", scheme: "HTTPS" } };
    expect([replicas, template.spec]).toMatchObject([
      3,
      {
        containers: [
          {
            args: expect.arrayContaining([
              "--memory=512MiB",
              "--allow-host=api.example.com",
              "--tls-cert=/etc/stratalog/tls/tls.crt",
            ]),
            resources: { limits: { memory: "1274Mi" } },
            livenessProbe: probe,
            readinessProbe: probe,
          },
        ],
        volumes: [
          { secret: { secretName: "own-http" } },
          { secret: { secretName: "own-tls", items: [{ key: "ca.crt" }] } },
        ],
      },
    ]);
    expect(template.spec).not.toHaveProperty("serviceAccountName");
    expect(template.spec.containers[0]).not.toHaveProperty("env");
    const selector = { "app.kubernetes.io/component": "http-gateway" };
    expect(template.metadata).toMatchObject({ labels: selector });
    const name = `${RELEASE}-http`;
    expect(rendered.one("Service", name)).toMatchObject({
      metadata: { labels: selector, annotations: VALUES.everything.http.annotations },
      spec: { selector, ports: [{ name: "https", appProtocol: "https" }] },
    });
    expect(rendered.one("PodDisruptionBudget", name).spec).toMatchObject({
      maxUnavailable: 1,
      unhealthyPodEvictionPolicy: "AlwaysAllow",
      selector: { matchLabels: selector },
    });
    expect(rendered.one("ServiceMonitor", name).spec).toEqual({
      selector: { matchLabels: expect.objectContaining(selector) },
      endpoints: [expect.objectContaining({ port: "https", scheme: "https" })],
    });
  });

  it("adds no budget or monitor for gateways unasked, since the operator may have their own", async () => {
    const serviceMonitor = { enabled: true, tokenSecretName: "metrics" };
    const rendered = await render({ http: { enabled: true }, serviceMonitor });
    for (const kind of ["PodDisruptionBudget", "ServiceMonitor"]) {
      expect(() => rendered.one(kind, `${RELEASE}-http`)).toThrow(`there is no ${kind}`);
    }
  });

  it("needs no defaults for the gateway either", async () => {
    const none = { replicas: null, memoryMiB: null, tlsSecretName: null, allowHosts: null };
    expect((await render({ http: { ...none, enabled: true } })).objects).toEqual(
      (await render({ http: { enabled: true } })).objects,
    );
  });

  it.each([true, false])("gives the gateway valid arguments with TLS %s", async (enabled) => {
    const rendered = await render({ http: { enabled: true }, tls: { enabled } });
    const folder = await mkdtemp(join(programs.directory, "gateway-"));
    for (const [name, text] of Object.entries(await issueCertificate(programs, ["127.0.0.1"]))) {
      await writeFile(join(folder, name), text);
    }
    const { args } = rendered.one("Deployment").spec.template.spec.containers[0]!;
    const gateway = startStrata([
      ...args.map((each) => each.replace(/\/etc\/stratalog\/\w+/, folder)),
      "--host=127.0.0.1",
      "--port=0",
      "--brokers=127.0.0.1:1",
    ]);
    await gateway.says(`"url":"${enabled ? "https" : "http"}:`);
    gateway.child.kill("SIGTERM");
    expect((await gateway.finished).code).toBe(0);
  });

  it("passes settings on as they are given", async () => {
    const config = { ...VALUES.everything.config, "listeners.client.host": "::" };
    expect((await render({ config })).settings).toMatchObject(config);
  });

  it.each([
    [{ image: { repository: "" } }, "none is published"],
    [{ replicas: 0 }, "/replicas"],
    [{ replica: 5 }, "'replica' not allowed"],
    [{ config: { retention: { ms: 1 } } }, "/config/retention"],
    [{ config: { "node.id": 1 } }, "config cannot have node.id"],
    [{ config: { seeds: "" } }, "config cannot have seeds"],
    [{ external: { enabled: true, type: "LoadBalancer", host: "log" } }, "with {id} in it"],
    [{ external: { enabled: true, kafkaBasePort: 30_102 } }, "differ by at least replicas"],
    [{ sharedService: { type: "ClusterIP" } }, "/sharedService/type"],
    [
      { sharedService: { enabled: true, type: "NodePort", sourceRanges: ["192.0.2.0/24"] } },
      "needs sharedService.type: LoadBalancer",
    ],
    [
      { sharedService: { enabled: true }, config: { "listeners.client.relay": false } },
      "config cannot have listeners.client.relay",
    ],
    [{ http: { memoryMiB: 16 } }, "/http/memoryMiB"],
    [{ http: { enabled: true, tlsSecretName: "a" }, tls: { enabled: false } }, "needs tls.enabled"],
    [{ archive: { default: true } }, "need archive.url"],
    [{ restore: { clusterId: "a" } }, "needs archive.url"],
    [{ restore: { args: ["--allow-gaps"] } }, "needs restore.clusterId"],
    [{ serviceMonitor: { enabled: true } }, "set serviceMonitor.tokenSecretName"],
  ])("refuses %j", async (values, reason) => {
    await expect(render(values)).rejects.toThrow(reason);
  });

  describe("on an API server", () => {
    let api: ApiServer;
    const uninstall = () => programs.run(["helm", "uninstall", RELEASE]);
    // Without controllers no pod is made of a template, and only a pod is held to the level.
    const admit = ({ metadata, spec }: Manifest["spec"]["template"]) => {
      const data = { name: "data", persistentVolumeClaim: { claimName: "data" } };
      const pod = {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { ...metadata, name: "pod" },
        spec: { ...spec, volumes: [...(spec.volumes ?? []), data] },
      };
      return api.kubectl(["create", "--dry-run=server", "-f", "-"], JSON.stringify(pod));
    };

    beforeAll(async () => {
      api = await ApiServer.start(programs);
      await api.apply(SERVICE_MONITORS);
      await api.kubectl(["wait", "--for=condition=established", "crd", "--all"]);
    });

    it.each(CASES)(
      "is installed and upgraded at the restricted level with %s",
      async (_name, values) => {
        await api.upgrade(values);
        await api.upgrade({ ...values, replicas: 7, config: { "num.partitions": 2 } });
        const rendered = await render(values);
        await api.kubectl(
          ["create", "--dry-run=server", "-f", "-"],
          JSON.stringify(rendered.one("Job")),
        );
        const kinds = ["StatefulSet", "Job", ...("http" in values ? ["Deployment"] : [])];
        for (const kind of kinds) await admit(rendered.one(kind).spec.template);
        await uninstall();
      },
    );

    it("tells the backup's default of an earlier chart from a choice", async () => {
      const earlier = join(programs.directory, "earlier-chart");
      await cp(CHART, earlier, { recursive: true });
      const values = parse(await readFile(join(CHART, "values.yaml"), "utf8"));
      values.archive = { ...values.archive, default: false, defaultsVersion: undefined };
      await writeFile(join(earlier, "values.yaml"), JSON.stringify(values));
      await programs.run(["helm", "install", RELEASE, earlier, "-f", "-"], JSON.stringify(IMAGE));
      const settingAfter = async (archive: object, ...flags: string[]) => {
        await api.upgrade({ archive: { url: "s3://bucket", ...archive } }, ...flags);
        const manifest = await programs.run(["helm", "get", "manifest", RELEASE]);
        return /remote\.storage\.default: (\w+)/.exec(manifest)?.[1];
      };
      await expect(settingAfter({}, "--reuse-values")).rejects.toThrow("--reset-then-reuse-values");
      expect(await settingAfter({ default: true }, "--reuse-values")).toBe("true");
      expect(await settingAfter({ default: false }, "--reset-then-reuse-values")).toBe("false");
      expect(await settingAfter({}, "--reuse-values")).toBe("false");
      await uninstall();
    });

    it("is refused there as root", async () => {
      const rendered = await render({ podSecurityContext: { runAsUser: 0 } });
      await expect(admit(rendered.one("StatefulSet").spec.template)).rejects.toThrow("restricted");
    });

    it("keeps its pods until the hook of a shrink has succeeded", async () => {
      const live = async (kind: string, name: string): Promise<Manifest> =>
        JSON.parse(await api.kubectl(["get", kind, name, "-o", "json"]));
      const resizeTo = (replicas: number) => api.upgrade({ ...IMAGE, replicas }, "--timeout=1s");
      const hookSize = async () =>
        (await live("job", `${RELEASE}-resize`)).spec.template.spec.containers[0]?.args.at(-1);
      await resizeTo(5);
      // No controller runs the Job, so Helm gives up.
      await expect(resizeTo(3)).rejects.toThrow("pre-upgrade hooks failed");
      expect(await hookSize()).toBe("3");
      expect((await live("statefulset", RELEASE)).spec.replicas).toBe(5);
      // Going back has to cancel what that Job began.
      await expect(api.upgrade({ ...IMAGE, replicas: 5 }, "--dry-run=server")).resolves.toContain(
        "helm.sh/hook: pre-upgrade",
      );
    });
  });
});

/** Stands in for the definition of Prometheus' operator, and checks no field. */
const SERVICE_MONITORS = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "servicemonitors.monitoring.coreos.com" },
  spec: {
    group: "monitoring.coreos.com",
    scope: "Namespaced",
    names: { kind: "ServiceMonitor", plural: "servicemonitors" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
        },
      },
    ],
  },
};
