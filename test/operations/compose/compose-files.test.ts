// What the files of compose say, without an engine: compose.test.ts runs them where there is one.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadBrokerConfig } from "@stratalog/broker";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { repositoryRoot } from "../../kit/skips.ts";
import { composeServices, imageVariables } from "./compose-files.ts";

const PLAIN = ["docker-compose.yml", "cluster/compose.metrics.yml"];
const TLS = [
  "docker-compose.yml",
  "cluster/compose.tls.yml",
  "cluster/compose.metrics.yml",
  "cluster/compose.metrics.tls.yml",
];
const BROKERS = ["broker-1", "broker-2", "broker-3"];

/** How Prometheus asks the brokers, by the configuration that a cluster's files give it. */
function scraping(files: readonly string[]) {
  const mounts = composeServices(...files)["prometheus"]?.volumes ?? [];
  const mount = mounts.find((one) => one.includes(":/etc/prometheus/prometheus.yml"));
  const text = readFileSync(join(repositoryRoot, mount?.split(":")[0] ?? ""), "utf8");
  // The file is ours; what is used of it is compared below.
  const { scrape_configs: jobs } = parse(text) as {
    readonly scrape_configs: readonly {
      readonly scheme?: string;
      readonly tls_config?: Readonly<Record<string, string>>;
      readonly static_configs: readonly { readonly targets: readonly string[] }[];
    }[];
  };
  return { mounts, job: jobs[0] };
}

describe.each([
  ["without encryption", PLAIN, undefined],
  ["with compose.tls.yml", TLS, "/certs/broker.crt"],
])("the cluster in containers %s", (_name, files, certFile) => {
  const services = composeServices(...files);

  it("has brokers whose metrics Prometheus reaches", () => {
    const { job } = scraping(files);
    const targets = BROKERS.map((name) => {
      const environment = { ...imageVariables(), ...services[name]?.environment };
      const { http } = loadBrokerConfig({ environment }).listeners;
      expect([http.host, http.tls?.certFile]).toEqual(["0.0.0.0", certFile]);
      return `${name}:${http.port}`;
    });
    expect(job?.static_configs[0]?.targets).toEqual(targets);
    expect(job?.scheme).toBe(certFile === undefined ? undefined : "https");
  });

  it("publishes the addresses that it names to Kafka's clients, the first on port 9092", () => {
    const addresses = BROKERS.map((name) => {
      const environment = { ...imageVariables(), ...services[name]?.environment };
      const listener = loadBrokerConfig({ environment }).listeners["kafka.external"];
      const address = `${listener?.advertisedHost}:${listener?.advertisedPort}`;
      expect(listener?.host).toBe("0.0.0.0");
      expect(services[name]?.ports).toContain(`${address}:${listener?.port}`);
      return address;
    });
    expect(addresses).toEqual(["127.0.0.1:9092", "127.0.0.1:9102", "127.0.0.1:9112"]);
  });

  it("builds its image once, and takes it from nowhere else", () => {
    const brokers = BROKERS.map((name) => services[name]);
    expect(new Set(brokers.map((broker) => broker?.image)).size).toBe(1);
    expect(brokers.map((broker) => broker?.build !== undefined)).toEqual([true, false, false]);
    // Without a policy the one that builds may pull an image that STRATALOG_IMAGE names.
    expect(brokers.map((broker) => broker?.pull_policy)).toEqual([undefined, "never", "never"]);
  });

  it("is healthy once it serves, for those who wait for it", () => {
    for (const name of BROKERS)
      expect(services[name]?.healthcheck?.test).toContain("/readyz?replicas=caught-up");
  });

  it("has a gateway only on request, which answers under its service's name", () => {
    const { profiles, command, image, healthcheck } = services["http-gateway"] ?? {};
    expect([profiles, image]).toEqual([["http"], services["broker-1"]?.image]);
    expect(command).toContain("--allow-host http-gateway");
    expect(command).toContain(certFile === undefined ? "--insecure" : `--listen-cert ${certFile}`);
    expect(healthcheck?.test).toContain("/healthz");
  });

  it("publishes nothing beyond 127.0.0.1 of the host", () => {
    const published = Object.values(services).flatMap(({ ports = [] }) => ports);
    expect(published).toHaveLength(12);
    for (const port of published)
      expect(port).toMatch(/^127\.0\.0\.1:\d+:(?:9096|9097|9640|9644|9090|3000)$/);
  });

  it("mounts files that are there", () => {
    const mounted = Object.values(services)
      .flatMap(({ volumes = [] }) => volumes)
      .flatMap((mount) => /^\.\/[^:]+/.exec(mount)?.[0] ?? [])
      .filter((path) => path !== "./cluster/certs");
    expect(mounted.length).toBeGreaterThan(4);
    const absent = mounted.filter((path) => !existsSync(join(repositoryRoot, path)));
    expect(absent).toEqual([]);
  });
});

it("no container that has the certificates sees the CA's key", () => {
  const mounts = Object.values(composeServices(...TLS))
    .map(({ volumes = [] }) => volumes)
    .filter((volumes) => volumes.some((mount) => mount.startsWith("./cluster/certs:")));
  expect(mounts).toHaveLength(5);
  for (const volumes of mounts) expect(volumes).toContain("/dev/null:/certs/ca.key:ro");
});

it("compose.archive.yml gives all brokers one bucket and its keys, and publishes no store", () => {
  const services = composeServices("docker-compose.yml", "cluster/compose.archive.yml");
  expect(services["s3"]?.ports).toEqual([]);
  expect(services["s3"]?.healthcheck?.test.toString()).toContain("/buckets/stratalog/");
  for (const name of BROKERS) {
    const environment = { ...imageVariables(), ...services[name]?.environment };
    expect(environment).toMatchObject({ ...services["s3"]?.environment });
    expect(loadBrokerConfig({ environment })).toMatchObject({
      archive: { store: { bucket: "stratalog", endpoint: "http://s3:8333" } },
      warnings: [],
    });
  }
});

it("no variable of the image overrides a YAML file", () => {
  const file = { path: "broker.yaml", text: "node.id: 1" };
  const { explained } = loadBrokerConfig({ file, environment: imageVariables() });
  const ofImage = explained.filter(({ source }) => source === "environment");
  expect(ofImage.map(({ name }) => name)).toContain("data.dir");
  for (const { name, value } of ofImage) file.text += `\n${name}: ${value}`;
  const again = loadBrokerConfig({ file, environment: imageVariables() });
  expect(again.explained.filter(({ source }) => source === "environment")).toEqual([]);
});
