import { CodedError, SUBCODE } from "@stratalog/base";
import { expect, it } from "vitest";
import { type Route, type RouteEvent, stepRoute } from "./route.ts";
import { NEVER_GREETED } from "./unreachable-error.ts";

const INPUTS = {
  advertisedLeadsTo: "unknown",
  entryLeadsThere: true,
  entriesRelay: true,
  usesOnlyEntries: false,
  nowMs: 0,
} as const;
const down = new CodedError("BROKER_NOT_AVAILABLE", "");
const notRelayed = new CodedError(down.code, "", { details: { subcode: SUBCODE.notRelayed } });
const found = { type: "foundEntry", entry: "a" } as const;

/** The state and the effects after the last event. */
function after(...events: RouteEvent[]): string {
  let route: Route = { state: "unknown" };
  let effects: { type: string }[] = [];
  for (const event of events) [route, ...effects] = stepRoute(route, event, INPUTS);
  return [route.state, ...effects.map(({ type }) => type)].join(" ");
}

it("keeps its sockets if only the broker has failed", () => {
  expect(after(found, { type: "relayedCallFailed", error: down })).toBe("doubted");
  expect(after(found, { type: "brokerSilent" }, { type: "called" })).toBe("doubted");
  expect(after(found, { type: "brokerSilent" }, found)).toBe("relayed");
});

it("does not doubt a route because of a socket that was never greeted", () => {
  const error = new CodedError(down.code, "", { cause: new Error(NEVER_GREETED) });
  const failed = { type: "relayedCallFailed", error } as const;
  expect(after(found, failed, { type: "brokerSilent" })).toBe("redialling");
  expect(after(found, failed, found)).toBe("relayed");
  expect(after(found, failed, { type: "called" })).toBe("relayed");
});

it.each<RouteEvent>([
  { type: "relayedCallFailed", error: notRelayed },
  { type: "relayedCallFailed", error: new CodedError("CLUSTER_NOT_FORMED", "") },
  { type: "entrySilent", entry: "a" },
])("takes new sockets if the entry has failed: $type", (event) => {
  expect(after(found, event, { type: "brokerSilent" }, found)).toBe("relayed retire connect");
});

it("stays with its entry when another falls silent", () => {
  expect(after(found, { type: "entrySilent", entry: "b" })).toBe("relayed breakOff");
});

it("fails calls before the entries respond only if the broker was direct", () => {
  const failed = { type: "directProbeFailed", error: down } as const;
  expect(after(failed)).toBe("unknown");
  expect(after({ type: "foundDirect" }, { type: "foundNothing" }, failed)).toBe("down failCalls");
});
