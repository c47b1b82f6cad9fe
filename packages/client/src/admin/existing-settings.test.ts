import { silentLogger } from "@stratalog/base";
import type { SettingHistory } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import type { TopicDescription } from "./admin-types.ts";
import { checkDifferences, compareTopic } from "./existing-settings.ts";

/** What a call with the settings `wanted` makes of a topic that has set `own`. */
function outcomeOf(wanted: object, own: object, history: SettingHistory | null): string {
  const config = Object.entries({ "retention.ms": "-1", ...own }).map(([name, value]) => {
    return { name, value, source: name in own ? "topic" : "default" };
  });
  const topic = { name: "t", partitions: [], config } as unknown as TopicDescription;
  let outcome = "accepted";
  const logger = { ...silentLogger, warn: () => void (outcome = "warned") };
  try {
    checkDifferences(logger, "t", compareTopic({ name: "t", ...wanted }, { topic, history }));
  } catch {
    return "refused";
  }
  return outcome;
}

const WEEK = { config: { "retention.ms": "7000" } };
const LATER = { start: "SETTING_HISTORY_START_LATER", settings: [] } as const;

describe.each([
  ["without a history, as from a broker of 0.11.0", null],
  ["with a history that began late", LATER],
])("a topic %s", (_case, history) => {
  it.each([
    [WEEK, { "retention.ms": "3000" }, "warned"],
    [WEEK, {}, "accepted"],
    [WEEK, { "retention.ms": "-1" }, "accepted"],
    [{ deletionProtection: true }, { "deletion.protection": "false" }, "warned"],
    [{ deletionProtection: true }, {}, "refused"],
    [{ keyIndex: true }, { "retention.ms": "3000" }, "refused"],
  ])("gives %j with its own %j: %s", (wanted, own, outcome) => {
    expect(outcomeOf(wanted, own, history)).toBe(outcome);
  });
});

it("a setting that was reset after a late start may have had any value", () => {
  const settings = [{ name: "message.id.window.ms", values: ["1000"], hasMore: false }];
  const wanted = { deduplication: { windowMs: 9_000 } };
  expect(outcomeOf(wanted, {}, { ...LATER, settings })).toBe("warned");
});

it("a restored topic may have had any setting", () => {
  const history = { start: "SETTING_HISTORY_START_RESTORE", settings: [] } as const;
  expect(outcomeOf({ deletionProtection: true }, {}, history)).toBe("warned");
});

it("Kafka's largest number is no limit", () => {
  const history = { start: "SETTING_HISTORY_START_CREATION", settings: [] } as const;
  const own = { "retention.ms": "9223372036854775807" };
  expect(outcomeOf(WEEK, own, history)).toBe("refused");
  expect(outcomeOf({ config: { "retention.ms": "-1" } }, own, history)).toBe("accepted");
});
