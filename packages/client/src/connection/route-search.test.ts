import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Scope } from "../runtime/scope.ts";
import { overlapAttempts } from "./overlapping-attempts.ts";
import { searchRoute } from "./route-search.ts";

const REFUSED = new CodedError("BROKER_NOT_AVAILABLE", "ECONNREFUSED", { cause: new Error("") });
const NOT_RELAYED = new CodedError("BROKER_NOT_AVAILABLE", "broker 2 is not reachable");

/** When a probe that begins at `nowMs` ends, and with which failure. */
type Way = (nowMs: number) => readonly [atMs: number, failure?: CodedError];

const takes =
  (ms: number, failure?: CodedError): Way =>
  (nowMs) => [nowMs + ms, failure];
const SILENT = takes(600_000, REFUSED);

/** The way that the search finds, when it does so, and how many probes went to entries. */
async function search(direct: Way, entries: readonly Way[], wasRelayed = false) {
  const clock = new ManualTime();
  const startMs = clock.monotonicMs();
  const nowMs = (): number => clock.monotonicMs() - startMs;
  const probe = (way: Way) =>
    new Promise<CodedError | undefined>((resolve) => {
      const [atMs, failure] = way(nowMs());
      clock.after(atMs - nowMs(), () => resolve(failure));
    });
  let probeCount = 0;
  const plan = {
    direct: () => probe(direct),
    entries: [...entries.keys()],
    probeEntry: (at: number) => (probeCount++, probe(entries[at])),
    wasRelayed,
    onDirectFailure: () => {},
  };
  let outcome: object | undefined;
  void searchRoute(plan, { clock, timers: clock }, new Scope("client", clock)).then((result) => {
    outcome = { ...result, atMs: nowMs(), probeCount };
  });
  while (outcome === undefined && nowMs() < 10_000) await clock.advanceAsync(10);
  return outcome;
}

it("asks no entry if the advertised address responds soon", async () => {
  expect(await search(takes(200), [takes(10)])).toMatchObject({ way: "direct", probeCount: 0 });
});

it("waits for a silent address for 250 ms and a few round trips", async () => {
  expect(await search(SILENT, [takes(20)])).toMatchObject({ way: "entry", atMs: 290 });
});

it("stays direct on a line that is slow for both", async () => {
  expect(await search(takes(3_000), [takes(2_800)])).toMatchObject({ way: "direct" });
});

it("stays direct when a frozen broker wakes up and responds through the entry first", async () => {
  expect(await search(() => [4_050], [() => [4_000]])).toMatchObject({ way: "direct" });
});

it("stays direct when the broker starts between the two probes", async () => {
  const starting: Way = (nowMs) => (nowMs === 0 ? [10, REFUSED] : [nowMs + 10]);
  expect(await search(starting, [takes(30)])).toMatchObject({ way: "direct" });
});

it("stays direct when a broker that has just started is slower to respond directly", async () => {
  const starting: Way = (nowMs) => (nowMs === 0 ? [10, REFUSED] : [nowMs + 100]);
  expect(await search(starting, [takes(30)])).toMatchObject({ way: "direct" });
});

it("stays direct when a broker that was starting is too busy to respond within the head start", async () => {
  const notFormed = new CodedError("CLUSTER_NOT_FORMED", "this broker is starting");
  const busy: Way = (nowMs) => (nowMs === 0 ? [10, notFormed] : [nowMs + 900]);
  expect(await search(busy, [takes(30)])).toMatchObject({ way: "direct" });
});

it("finds no way to a broker that is down, as soon as both have failed", async () => {
  const outcome = await search(takes(10, REFUSED), [takes(10, NOT_RELAYED)]);
  expect(outcome).toMatchObject({ way: "none", direct: REFUSED, atMs: 20 });
});

it("asks the entry again while the advertised address is silent", async () => {
  const returning: Way = (nowMs) => [nowMs + 10, nowMs < 2_000 ? NOT_RELAYED : undefined];
  expect(await search(SILENT, [returning])).toMatchObject({ way: "entry", probeCount: 3 });
});

it("does not wait for the advertised address of a broker that was relayed", async () => {
  const outcome = await search(SILENT, [takes(10, NOT_RELAYED)], true);
  expect(outcome).toMatchObject({ way: "none", atMs: 10 });
});

it("finds a broker that returns while the only entry is silent", async () => {
  const returning: Way = (nowMs) => [nowMs + 10, nowMs < 2_000 ? REFUSED : undefined];
  expect(await search(returning, [SILENT])).toMatchObject({ way: "direct" });
});

it("passes over a silent entry", async () => {
  const direct = takes(10, REFUSED);
  expect(await search(direct, [SILENT, takes(10)])).toMatchObject({ entry: 1, atMs: 280 });
  const outcome = await search(direct, [SILENT, takes(10, NOT_RELAYED)]);
  expect(outcome).toMatchObject({ way: "none", atMs: 1_270 });
});

it("repeats a probe that a load balancer has given to a frozen broker", async () => {
  const clock = new ManualTime();
  const signals: AbortSignal[] = [];
  const ask = (signal: AbortSignal) =>
    signals.push(signal) === 1 ? new Promise<string>(() => {}) : Promise.resolve("second");
  const outcome = overlapAttempts(ask, clock, new AbortController().signal);
  await clock.advanceAsync(5_000);
  expect(await outcome).toBe("second");
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});
