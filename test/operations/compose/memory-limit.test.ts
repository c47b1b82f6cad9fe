// The smallest memory limits that the manual names, on a real engine.
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { ComposeCluster } from "./compose-cluster.ts";
import { type Engine, execute } from "../../kit/compose/engine.ts";
import { requiredEngine, testImage } from "../../kit/compose/test-image.ts";

const engine = requiredEngine("brokers with little memory");
const BROKERS = ["broker-1", "broker-2", "broker-3"];
const TOPIC = "load";
const MIB = 1024 * 1024;
const RECORD_BYTES = 1024;
const LOAD_BYTES = 1024 * MIB;
const PRODUCER_COUNT = 4;
/** What each producer sends before it waits. Together they offer more than a broker may hold. */
const BURST_BYTES = 16 * MIB;
const EVENT_COUNT = 1_000_000;
const EVENT_BYTES = 200;
const EVENT_PRODUCER_COUNT = 50;
const BURST_EVENT_COUNT = 1_000;
/** A volume takes the mode of the image's folder, and every user may write to /var/tmp. */
const ARCHIVING = {
  environment: { STRATALOG_REMOTE_STORAGE_URL: "file:///var/tmp" },
  volumes: ["archive:/var/tmp"],
};
const ARCHIVED = {
  "remote.storage.enable": "true",
  "local.retention.bytes": `${MIB}`,
  "segment.bytes": `${16 * MIB}`,
};

async function startCluster(on: Engine, limitMib: number, isArchived: boolean) {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-compose-memory-"));
  const overlay = join(folder, "limits.yml");
  // Without swap and restarts, a broker that exceeds the limit stays dead.
  const limits = { mem_limit: `${limitMib}m`, memswap_limit: `${limitMib}m`, restart: "no" };
  const limited = { ...limits, ...(isArchived && ARCHIVING) };
  const services = Object.fromEntries(BROKERS.map((name) => [name, limited]));
  await writeFile(overlay, JSON.stringify({ services, volumes: { archive: {} } }));
  const names = ["PORT", "KAFKA_PORT", "HTTP_PORT"].flatMap((kind) =>
    [1, 2, 3].map((id) => `STRATALOG_${kind}_${id}`),
  );
  const ports = await freePorts(names.length);
  const environment = {
    STRATALOG_IMAGE: await testImage(),
    ...Object.fromEntries(names.map((name, index) => [name, `${ports[index]}`])),
  };
  const project = "stratalog-test-memory";
  const cluster = new ComposeCluster(on, { project, overlays: [overlay], environment });
  onTestFinished(() => cluster.down().then(() => rm(folder, { recursive: true })));
  await cluster.down();
  await cluster.up("--no-build");
  return { cluster, brokers: ports.slice(0, 3).map((port) => `127.0.0.1:${port}`) };
}

async function produce(brokers: string[], sizeBytes: number): Promise<void> {
  await using client = connect({ brokers });
  await using producer = client.producer();
  for (let sentBytes = 0; sentBytes < sizeBytes; sentBytes += BURST_BYTES) {
    const bytes = randomBytes(BURST_BYTES);
    const sent = Array.from({ length: BURST_BYTES / RECORD_BYTES }, (_, n) => {
      const value = bytes.subarray(n * RECORD_BYTES, (n + 1) * RECORD_BYTES);
      return producer.send({ topic: TOPIC, value });
    });
    await Promise.all(sent);
  }
}

/** Sends each event in a batch of its own, because two do not fit into one. */
async function produceSingleEvents(client: Stratalog, count: number): Promise<void> {
  await using producer = client.producer({ maxBatchBytes: 256 });
  const value = randomBytes(EVENT_BYTES);
  for (let first = 0; first < count; first += BURST_EVENT_COUNT) {
    const sent = Array.from({ length: BURST_EVENT_COUNT }, (_, n) =>
      producer.send({ topic: TOPIC, key: `account-${first + n}`, value }),
    );
    await Promise.all(sent);
  }
}

async function expectNoneKilled(cluster: ComposeCluster): Promise<void> {
  const ids = (await cluster.compose("ps", "-a", "-q")).trim().split("\n");
  const format = "--format={{.State.Status}} {{.State.OOMKilled}}";
  const states = await execute(["docker", "inspect", format, ...ids]);
  expect(states).toBe("running false\n".repeat(BROKERS.length));
  expect(await cluster.compose("logs")).not.toContain("memory limit");
}

async function replayedBytes(client: Stratalog): Promise<number> {
  let sizeBytes = 0;
  for await (const { value } of client.replay({ topic: TOPIC, from: "earliest", to: "end" })) {
    sizeBytes += value?.length ?? 0;
  }
  return sizeBytes;
}

it.skipIf(engine === undefined).each([
  [256, "on their disks"],
  [512, "in tiered storage"],
])(
  "three brokers with %i MiB each take and replay 1 GiB %s",
  async (limitMib, place) => {
    const isArchived = place === "in tiered storage";
    const { cluster, brokers } = await startCluster(engine!, limitMib, isArchived);
    await using client = connect({ brokers });
    const config = isArchived ? ARCHIVED : {};
    await client.admin().createTopic({ name: TOPIC, partitions: 6, replicationFactor: 3, config });
    const share = LOAD_BYTES / PRODUCER_COUNT;
    await Promise.all(Array.from({ length: PRODUCER_COUNT }, () => produce(brokers, share)));
    expect(await replayedBytes(client)).toBe(LOAD_BYTES);
    await expectNoneKilled(cluster);
  },
  DEADLINES.longTestMs,
);

it.skipIf(engine === undefined).each([
  [256, 12],
  [1024, 500],
])(
  "three brokers with %i MiB each take and replay a million single events in %i partitions",
  async (limitMib, partitions) => {
    const { cluster, brokers } = await startCluster(engine!, limitMib, false);
    await using client = connect({ brokers });
    await client.admin().createTopic({ name: TOPIC, partitions, replicationFactor: 3 });
    const share = EVENT_COUNT / EVENT_PRODUCER_COUNT;
    await Promise.all(
      Array.from({ length: EVENT_PRODUCER_COUNT }, () => produceSingleEvents(client, share)),
    );
    expect(await replayedBytes(client)).toBe(EVENT_COUNT * EVENT_BYTES);
    await expectNoneKilled(cluster);
  },
  DEADLINES.longTestMs,
);
