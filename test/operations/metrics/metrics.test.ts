// What a broker exports, what is written about it, and what dashboard and alarms look at must be the
// same.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { alertRules } from "./alert-rules.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { type MetricFamily, metricFamilies, metricsPage } from "./metrics-page.ts";

interface Panel {
  readonly id: number;
  readonly title: string;
  readonly type: string;
  readonly description?: string;
  readonly targets?: readonly { readonly expr: string }[];
  readonly fieldConfig?: { readonly defaults: { readonly unit?: string } };
}

const SUFFIXES = /(?:_bucket|_sum|_count)$/;

let families: readonly MetricFamily[] = [];
let text = "";
let panels: readonly Panel[] = [];
let stop: () => Promise<void> = () => Promise.resolve();

beforeAll(async () => {
  const [http = 0] = await freePorts(1);
  const cluster = await startTestCluster({
    storage: "directory",
    settings: { "listeners.http.port": http },
  });
  stop = () => cluster.stop();
  const client = cluster.connect();
  await client.admin().createTopic({ name: "orders", partitions: 2 });
  await client.producer().send({ topic: "orders", key: "k", value: "v" });
  // A refusal, a read and a group, so that every family has its labels.
  await client
    .admin()
    .describeTopic("nowhere")
    .catch(() => undefined);
  const consumer = client.consumer({ group: "billing", topics: ["orders"], fromBeginning: true });
  for await (const record of consumer) {
    expect(record.text()).toBe("v");
    break;
  }
  await consumer.close();
  await client.close();
  text = await (await fetch(`http://127.0.0.1:${http}/metrics`)).text();
  families = metricFamilies(text);
  const dashboard: unknown = JSON.parse(
    await readFile(join(repositoryRoot, "cluster/grafana-dashboard.json"), "utf8"),
  );
  // The file is ours; what is used of it is looked at below.
  panels = (dashboard as { readonly panels: readonly Panel[] }).panels;
});

afterAll(() => stop());

describe("the metrics of a broker", () => {
  it("have names with units at their end, and a help for people", () => {
    expect(families.length).toBeGreaterThan(30);
    for (const { name, type, help } of families) {
      expect(name).toMatch(/^stratalog_[a-z0-9_]+$/);
      expect([name, name.endsWith("_total")]).toEqual([name, type === "counter"]);
      expect([name, help.endsWith("."), name.includes("_ms")]).toEqual([name, true, false]);
      if (type === "histogram") expect(name).toMatch(/_(?:seconds|bytes)$/);
    }
  });

  it("have no label that grows with partitions or clients", () => {
    const known = [
      "by",
      "code",
      "direction",
      "event",
      "group",
      "lifetime",
      "method",
      "mode",
      "node",
      "reason",
      "state",
      "topic",
    ];
    expect([...new Set(families.flatMap(({ labels }) => labels))].toSorted()).toEqual(known);
    const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
    expect(lines.length).toBeLessThan(600);
  });

  it("have the free bytes of the disk, and the reserve below which producers are refused", () => {
    const bytesOf = (name: string): number =>
      Number(new RegExp(`^stratalog_disk_${name}_bytes (\\S+)$`, "m").exec(text)?.[1]);
    expect(bytesOf("reserve")).toBe(256 * 2 ** 20);
    expect(bytesOf("free")).toBeGreaterThan(0);
  });

  it("are written down in METRICS.md, all of them and no others", async () => {
    const path = join(repositoryRoot, "packages/broker/METRICS.md");
    await expect(metricsPage(families)).toMatchFileSnapshot(path, "stale: run `npm run docs`");
  });
});

/** Metrics that an expression of Prometheus names. */
function namesIn(expression: string): readonly string[] {
  return expression.match(/stratalog_[a-z0-9_]+/g) ?? [];
}

/** Those of the names under which Prometheus would find nothing. */
function notExported(names: readonly string[]): readonly string[] {
  const exported = new Set(families.map(({ name }) => name));
  const histograms = new Set(
    families.filter(({ type }) => type === "histogram").map(({ name }) => name),
  );
  return names.filter((name) => {
    if (exported.has(name) && !histograms.has(name)) return false;
    return !histograms.has(name.replace(SUFFIXES, ""));
  });
}

describe("the alert rules", () => {
  it("look at metrics that are exported", async () => {
    const names = (await alertRules()).flatMap(({ expr }) => namesIn(expr));
    expect(names.length).toBeGreaterThan(10);
    expect(notExported(names)).toEqual([]);
  });
});

describe("the dashboard", () => {
  const shown = (): readonly string[] =>
    panels.flatMap(({ targets = [] }) => targets.flatMap(({ expr }) => namesIn(expr)));

  it("shows metrics that are exported", () => {
    expect(shown().length).toBeGreaterThan(20);
    expect(notExported(shown())).toEqual([]);
  });

  it("shows what operators look for", () => {
    for (const name of [
      "stratalog_produce_bytes_total",
      "stratalog_fetch_bytes_total",
      "stratalog_produce_seconds_bucket",
      "stratalog_group_lag_records",
      "stratalog_queue_oldest_job_seconds",
      "stratalog_transactions_oldest_open_seconds",
      "stratalog_under_replicated_partitions",
      "stratalog_cluster_partitions_leaderless",
      "stratalog_wal_sync_seconds_total",
      "stratalog_disk_free_bytes",
      "stratalog_disk_reserve_bytes",
      "stratalog_raft_leader_changes_total",
      "stratalog_event_loop_delay_seconds",
      "stratalog_process_resident_memory_bytes",
    ]) {
      expect(shown()).toContain(name);
    }
  });

  it("has panels with titles, numbers of their own, and units", () => {
    const drawn = panels.filter(({ type }) => type !== "row");
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
    for (const { title, description, fieldConfig, targets } of drawn) {
      expect([title, title.length > 3, fieldConfig?.defaults.unit !== undefined]).toEqual([
        title,
        true,
        true,
      ]);
      expect([title, (description ?? "").endsWith(".")]).toEqual([title, true]);
      expect([title, (targets ?? []).length > 0]).toEqual([title, true]);
    }
  });
});
