import { silentLogger } from "@stratalog/base";
import { HttpListener, type Pages } from "@stratalog/gateways";
import { afterEach, describe, expect, it } from "vitest";
import { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import { addProcessMetrics } from "../telemetry/process-metrics.ts";
import { type BrokerHealth, brokerPages } from "./broker-pages.ts";

const stops: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

async function serve(pages: Pages): Promise<string> {
  const authenticator = { demand: () => Promise.resolve() };
  const listener = new HttpListener({
    host: "127.0.0.1",
    port: 0,
    pages,
    authenticator,
    logger: silentLogger,
  });
  stops.push(() => listener.stop());
  return `http://127.0.0.1:${await listener.start()}`;
}

describe("the broker's pages", () => {
  it("distinguish health from readiness, with reasons", async () => {
    const health = { fatal: undefined as string | undefined, reasons: ["no controller"] };
    const source: BrokerHealth = {
      fatalReason: () => health.fatal,
      unreadyReasons: () => health.reasons,
      catchUpReasons: () => ["behind"],
      isMember: () => false,
    };
    const url = await serve(brokerPages(source, new BrokerMetrics()));
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    expect(await (await fetch(`${url}/membership`)).text()).toBe("none\n");
    const unready = await fetch(`${url}/readyz`);
    expect(unready.status).toBe(503);
    expect(await unready.json()).toEqual({ ready: false, reasons: ["no controller"] });
    health.reasons = [];
    expect((await fetch(`${url}/readyz?verbose`)).status).toBe(200);
    const behind = await fetch(`${url}/readyz?replicas=caught-up`);
    expect([behind.status, await behind.json()]).toEqual([
      503,
      { ready: false, reasons: ["behind"] },
    ]);
    expect((await fetch(`${url}/readyz?replicas=caughtup`)).status).toBe(400);
    health.fatal = "a sync failed";
    const dead = await fetch(`${url}/healthz`);
    expect([dead.status, await dead.text()]).toEqual([503, "a sync failed\n"]);
  });

  it("show metrics in Prometheus' text, by name and unit", async () => {
    const metrics = new BrokerMetrics();
    const stopMeasuring = addProcessMetrics(metrics, () => 2);
    let ledCount = 3;
    metrics.addGauge({ name: "partitions_led", help: "Led here.", read: () => ledCount });
    metrics.addCounter({ name: "wal_syncs", help: "Syncs.", read: () => ledCount * 10 });
    metrics.appended(100, 5);
    metrics.appendFailed("NOT_LEADER");
    metrics.fetched(2, 50);
    metrics.fetchFailed("OFFSET_OUT_OF_RANGE");
    metrics.answered("/stratalog.v1.FetchService/Fetch", "OK", 7);
    metrics.streamOpened("s");
    metrics.streamClosed("s", "ABORTED");
    const health = {
      fatalReason: () => undefined,
      unreadyReasons: () => [],
      catchUpReasons: () => [],
      isMember: () => true,
    };
    const url = await serve(brokerPages(health, metrics));
    await fetch(`${url}/metrics`);
    ledCount = 4;
    const answer = await fetch(`${url}/metrics`);
    expect(answer.headers.get("content-type")).toContain("text/plain");
    const text = await answer.text();
    for (const line of [
      "stratalog_produce_bytes_total 100",
      'stratalog_produce_errors_total{code="NOT_LEADER"} 1',
      'stratalog_produce_seconds_bucket{le="0.005"} 1',
      "stratalog_fetch_batches_total 2",
      'stratalog_fetch_errors_total{code="OFFSET_OUT_OF_RANGE"} 1',
      'stratalog_grpc_calls_total{method="/stratalog.v1.FetchService/Fetch",code="OK"} 1',
      'stratalog_grpc_streams_open{method="s"} 0',
      "stratalog_partitions_led 4",
      "stratalog_log_lines_dropped_total 2",
      "stratalog_wal_syncs_total 40",
      "stratalog_process_resident_memory_bytes",
    ]) {
      expect(text).toContain(line);
    }
    const names = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
    expect(names.length).toBeGreaterThan(12);
    for (const [, name, type] of names) {
      expect(name).toMatch(/^stratalog_[a-z_]+$/);
      expect(name?.endsWith("_total"), name).toBe(type === "counter");
    }
    stopMeasuring();
  });
});
