import { resolveTopicConfig } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { segmentRuleOf } from "./segment-rule.ts";

const [MIB, DAY_MS] = [2 ** 20, 86_400_000];
const USUAL = { segmentBytes: 1024 * MIB, segmentMs: 7 * DAY_MS };
const ruleOf = (config: Record<string, string>) => segmentRuleOf(resolveTopicConfig(config));

it.each([
  [{}, {}],
  [{ "retention.ms": `${DAY_MS}` }, { segmentMs: DAY_MS }],
  [{ "retention.ms": `${30 * DAY_MS}` }, {}],
  [{ "retention.ms": "0" }, { segmentMs: 1_000 }],
  [{ "retention.bytes": `${300 * MIB}` }, { segmentBytes: 100 * MIB }],
  [{ "retention.bytes": "0" }, { segmentBytes: 8 * MIB }],
  [{ "retention.bytes": "0", "segment.bytes": `${MIB}` }, { segmentBytes: MIB }],
  [{ "cleanup.policy": "compact", "retention.ms": "5000" }, {}],
  [{ "cleanup.policy": "compact,delete", "retention.ms": "5000" }, { segmentMs: 5_000 }],
])("the settings %j change the usual rule by %j", (config, changes) => {
  expect(ruleOf(config)).toMatchObject({ ...USUAL, ...changes });
});

const [DELAY, ARCHIVED] = ["segment.compression.delay.ms", { "remote.storage.enable": "true" }];

it.each([
  [{}, Infinity],
  [{ "segment.ms": `${7 * DAY_MS}`, "retention.bytes": "0" }, Infinity],
  [{ "segment.ms": `${7 * DAY_MS - 1}` }, 0],
  [{ "retention.ms": `${320 * DAY_MS}` }, 20 * DAY_MS],
  [{ ...ARCHIVED, "local.retention.ms": "16000" }, 1_000],
  [{ ...ARCHIVED, "local.retention.ms": "16000", "index.keys": "true" }, Infinity],
  [{ "cleanup.policy": "compact", "max.compaction.lag.ms": "5000" }, 5_000],
])("with the settings %j, a small segment may stay open for %s ms", (config, smallSegmentMs) => {
  expect(ruleOf(config)).toMatchObject({ smallSegmentMs });
});

it.each([
  [{}, 600_000],
  [{ [DELAY]: "0" }, 0],
  [{ [DELAY]: "-1" }, undefined],
  [{ "retention.ms": `${DAY_MS}` }, 600_000],
  [{ "retention.ms": `${DAY_MS - 1}` }, undefined],
  [{ "retention.ms": "5000", "cleanup.policy": "" }, 600_000],
  [{ "cleanup.policy": "compact,delete" }, undefined],
  [{ ...ARCHIVED, "local.retention.ms": "5000" }, undefined],
  [{ ...ARCHIVED, "local.retention.ms": "5000", "index.keys": "true" }, 600_000],
  [{ "import.source": "kafka" }, 0],
  [{ "import.source": "kafka", "cleanup.policy": "compact" }, undefined],
])("with the settings %j, closed segments are compressed after %s ms", (config, delayMs) => {
  expect(ruleOf(config).compressionDelayMs).toBe(delayMs);
});
