// Settings as people write them, where a literal reading is not what they mean.
// oxlint-disable no-template-curly-in-string
import { describe, expect, it } from "vitest";
import { type ConfigSources, loadBrokerConfig } from "./load-broker-config.ts";

/** Loads a file on a machine that has only the paths in `existing`. */
function load(text: string, more: ConfigSources & { readonly existing?: readonly string[] } = {}) {
  return loadBrokerConfig({
    file: { path: "broker.yaml", text: /^data\.dir/m.test(text) ? text : `data.dir: d\n${text}` },
    flags: ["node.id=1"],
    exists: (path) => more.existing?.includes(path) === true,
    ...more,
  });
}

describe("a variable that nothing has expanded", () => {
  it.each(["${DATA}", "/v/$DATA/1", "$(DATA)", "~/data", "%APPDATA%\\log", "/v/{{ id }}"])(
    "is refused in the path %s",
    (path) => {
      expect(() => load(`data.dir: '${path}'`)).toThrow(
        /^data\.dir .* give it as STRATALOG_DATA_DIR/,
      );
      expect(() => load(`access.admin.file: '${path}'`)).toThrow("are not expanded");
    },
  );

  it("stays in use, with a warning, where a folder has that name", () => {
    expect(load("data.dir: /v/${DATA}/1", { existing: ["/v/${DATA}"] })).toMatchObject({
      dataDir: "/v/${DATA}/1",
      warnings: [expect.stringContaining("stays in use")],
    });
    expect(() => load("data.dir: /v/${DATA}/1", { existing: ["/v"] })).toThrow("not expanded");
  });

  it("gets a warning in other texts, and a hint in a number", () => {
    expect(load("rack: ${ZONE}")).toMatchObject({
      rack: "${ZONE}",
      warnings: [expect.stringContaining("STRATALOG_RACK")],
    });
    expect(() => load("num.partitions: ${COUNT}")).toThrow(/integer.*not expanded/);
  });

  it.each(["/v/a~b", "/v/~b", "/v/100%", "//host/c$/log"])("is not seen in %s", (path) => {
    expect(load(`data.dir: ${path}`).warnings).toEqual([]);
  });
});

describe("a text without quotes", () => {
  it.each(["243567890123456789", "007", "1.10", "1e3", "0x1F", "true"])("%s stays so", (text) => {
    expect(load(`rack: ${text}`).rack).toBe(text);
  });

  it("stays so in a list, while a number stays a number", () => {
    const tls = "{ cert.file: c, key.file: k, ca.file: a, broker.names: [01, 1.10] }";
    const config = load(`listeners.peer.tls: ${tls}\nnum.partitions: 1e2`);
    expect(config.listeners.peer.tls?.brokerNames).toEqual(["01", "1.10"]);
    expect(config.topicDefaults.partitions).toBe(100);
    expect(() => load("rack: null")).toThrow("rack is null");
  });

  it("leads to the folder that an earlier release made of it, with a warning", () => {
    expect(load("data.dir: 01")).toMatchObject({ dataDir: "01", warnings: [] });
    expect(load("data.dir: 01", { existing: ["1"] })).toMatchObject({
      dataDir: "1",
      warnings: [expect.stringContaining('"1" exists and stays in use')],
    });
  });
});

it("an empty variable is unset, except where empty is a value", () => {
  const environment = { STRATALOG_RACK: "", STRATALOG_LOG_LEVEL: "", STRATALOG_SEEDS: "" };
  const config = load("log.level: warn\nseeds: [1@a:1]", { environment });
  expect(config).toMatchObject({ rack: undefined, logLevel: "warn", seeds: [] });
});

it("a choice may have capitals, and other texts keep theirs", () => {
  const environment = { STRATALOG_LOG_LEVEL: "WARN", STRATALOG_INSECURE: "True" };
  const config = load("console.mode: OFF\nrack: INFO", { environment });
  expect(config).toMatchObject({
    logLevel: "warn",
    insecure: true,
    webConsole: undefined,
    rack: "INFO",
  });
});

it("a setting that a file has twice gets a warning, and one that a flag overrides gets none", () => {
  expect(load("node.id: 5\nlog: { level: warn }\nlog.level: error")).toMatchObject({
    logLevel: "error",
    warnings: ["broker.yaml has log.level more than once; the last value is used: error"],
  });
});

it("a file may repeat the archive's settings, and no others", () => {
  const urls = "remote.storage.url: file:///bucket-1\nremote.storage.url: file:///bucket-2";
  expect(JSON.stringify(load(`node.id: 5\n${urls}`))).toMatch(/^(?!.*bucket-1).*bucket-2/);
  expect(() => load("node.id: 5\nnode.id: 6")).toThrow("not valid YAML");
  const blocks = "remote.storage: { default: true }\nremote.storage: { url: file:///bucket }";
  expect(() => load(`node.id: 5\n${blocks}`)).toThrow("not valid YAML");
});

describe("a host", () => {
  const kafka = "insecure: true\nlisteners.kafka.port: 9092\n";

  it.each(["PLAINTEXT://kafka:9092", "kafka:9092", "[::1]:9092", "a,b", "${HOST}", "kafka "])(
    "is not %j, on any listener",
    (host) => {
      for (const name of ["kafka.advertised", "client.advertised", "peer.advertised", "http"]) {
        const setting = `listeners.${name}.host`;
        expect(() => load(`${kafka}${setting}: '${host}'`)).toThrow(`${setting} is "${host}"`);
      }
    },
  );

  it.each(["kafka_1", "log-1.example.", "192.0.2.1", "fe80::1%eth0", "[::1]", "zürich.example"])(
    "may be %s",
    (host) => {
      const { listeners } = load(`${kafka}listeners.kafka.advertised.host: '${host}'`);
      expect(listeners.kafka?.advertisedHost).toBe(host);
    },
  );

  it.each(["kafka", "client", "peer"])("of %s is not advertised with port 0", (name) => {
    expect(() => load(`${kafka}listeners.${name}.advertised.port: 0`)).toThrow("from 1 to 65535");
  });

  it("of the console gets a warning when it has a port", () => {
    const { warnings } = load("console.hosts: a.example, b.example:8080, [::2]");
    expect(warnings).toEqual([
      expect.stringContaining('"b.example:8080" will never match a request'),
    ]);
  });
});

describe("a setting of Kafka", () => {
  it("leads to its counterpart, from a file and from the environment", () => {
    const advice = "in place of Kafka's message.max.bytes, set max.message.bytes";
    expect(() => load("message.max.bytes: 1")).toThrow(advice);
    expect(() => load("", { environment: { STRATALOG_MESSAGE_MAX_BYTES: "1" } })).toThrow(advice);
    expect(() => load("log.retention.hours: 1")).toThrow("retention.ms, in milliseconds");
  });

  it("gets a warning in a variable of Kafka's images", () => {
    const names = ["KAFKA_CFG_LOG_DIRS", "KAFKA_NUM_PARTITIONS", "KAFKA_PORT", "KAFKA_SEEDS"];
    const environment = Object.fromEntries(names.map((name) => [name, "1"]));
    expect(load("", { environment }).warnings).toEqual([
      expect.stringMatching(/KAFKA_CFG_LOG_DIRS is not read; .* set data\.dir$/),
      expect.stringMatching(/KAFKA_NUM_PARTITIONS is not read; set num\.partitions$/),
    ]);
  });

  it.each(["node.id=1\nlog.dirs=/v\n", "log.dirs = /v\n# note\nlisteners=PLAINTEXT://:9092\n"])(
    "in a properties file is called so: %j",
    (text) => {
      const file = { path: "server.properties", text };
      expect(() => loadBrokerConfig({ file })).toThrow(/properties file.*YAML.*set data\.dir/s);
    },
  );
});

describe("a duration or a size", () => {
  it("may have a unit in a file, a variable and a flag", () => {
    const { topicDefaults, explained } = load("retention.ms: 30d", {
      environment: { STRATALOG_RETENTION_BYTES: "10GiB" },
      flags: ["node.id=1", "segment.ms=2h"],
    });
    expect(topicDefaults).toMatchObject({ retentionBytes: 10 * 1024 ** 3, segmentMs: 7_200_000 });
    expect(explained.find(({ name }) => name === "retention.ms")?.value).toBe("2592000000");
  });

  it("is refused with the list of units if its own is unknown", () => {
    expect(() => load("retention.ms: 6M")).toThrow("a duration takes ms, s, m (minutes)");
  });
});
