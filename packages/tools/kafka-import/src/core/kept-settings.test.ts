import { expect, it } from "vitest";
import { keptSettings } from "./kept-settings.ts";

function kept(origin: string, values: Record<string, string>, replicationFactor = 3) {
  const settings = Object.entries(values).map(([name, value]) => ({ name, value, origin }));
  const { config, differences } = keptSettings(settings, replicationFactor);
  return { config, named: differences.map(({ name }) => name) };
}

it("keeps inherited values that have an effect, and no limit as no limit", () => {
  const effective = {
    "retention.ms": "604800000",
    "retention.bytes": "-1",
    "message.timestamp.after.max.ms": "3600000",
    "cleanup.policy": "compact",
  };
  const idle = { "flush.ms": "1000", "min.compaction.lag.ms": "0", "vendor.feature": "false" };
  expect(kept("default", { ...effective, ...idle })).toEqual({ config: effective, named: [] });
});

it("keeps tombstones for a day only if somebody has chosen that", () => {
  const day = { "delete.retention.ms": "86400000" };
  const configs = ["default", "broker", "topic"].map((origin) => kept(origin, day).config);
  expect(configs).toEqual([{}, day, day]);
});

it("names what it leaves out, and what acts otherwise", () => {
  const otherwise = { "compression.type": "lz4", "max.message.bytes": "50000000" };
  const left = {
    "index.keys": "true",
    "leader.replication.throttled.replicas": "0:1",
    "min.insync.replicas": "3",
    "remote.storage.enable": "true",
    "vendor.feature": "true",
  };
  const history = { "import.source": "older", "restored.from": "an-id", "imported.from": "a b 1" };
  const { config, named } = kept("topic", { ...otherwise, ...left, ...history });
  expect(config).toEqual(otherwise);
  expect(named).toEqual(Object.keys({ ...otherwise, ...left }).toSorted());
  expect(kept("topic", left, 5).config).toEqual({ "min.insync.replicas": "3" });
});
