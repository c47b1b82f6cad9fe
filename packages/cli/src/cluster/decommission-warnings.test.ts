import type { Admin } from "@stratalog/client";
import { expect, it } from "vitest";
import { decommissionWarnings } from "./decommission-warnings.ts";

const MINUTE_MS = 60_000;
const STORE = { url: "s3://bucket", isUsable: true };

/** The warnings when brokers 4 and 5 stay. "down" stands for a broker that does not answer. */
async function warningsFor(uptimesMs: (number | "down")[], stores: object[] = []) {
  const admin = {
    describeBroker: async (id: number) => {
      if (uptimesMs[id - 4] === "down") throw new Error("no answer");
      return { uptimeMs: uptimesMs[id - 4] };
    },
    describeArchive: async () => ({
      topics: [],
      brokers: stores.map((store, index) => ({ brokerId: index + 3, ...store })),
    }),
  } as unknown as Admin;
  return (await decommissionWarnings(admin, [4, 5], new AbortController().signal)).filter(Boolean);
}

it("warns of idle clients only while no remaining broker has run for five minutes", async () => {
  const warning = [expect.stringContaining("An idle client")];
  expect(await warningsFor([MINUTE_MS, 4 * MINUTE_MS])).toEqual(warning);
  expect(await warningsFor([MINUTE_MS, "down"])).toEqual(warning);
  expect(await warningsFor(["down", "down"])).toEqual([expect.stringContaining("may have")]);
  expect(await warningsFor([MINUTE_MS, 5 * MINUTE_MS])).toEqual([]);
});

it("names the remaining brokers that lack the archive or cannot reach it", async () => {
  const old = [5 * MINUTE_MS, 5 * MINUTE_MS];
  const refused = { ...STORE, isUsable: false, trouble: "access denied" };
  expect(await warningsFor(old, [STORE, {}, refused])).toEqual([
    expect.stringContaining("brokers 4, 5 cannot use the archive"),
  ]);
  expect(await warningsFor(old, [STORE, STORE])).toEqual([
    expect.stringContaining("broker 5 did not report"),
  ]);
  expect(await warningsFor(old, [{}, STORE, STORE])).toEqual([]);
  expect(await warningsFor(old, [{}, {}, {}])).toEqual([]);
});
