import { type CodedError, SUBCODE } from "@stratalog/base";
import { isAccessError } from "./access-errors.ts";
import { asOutage, isForeign } from "./foreign-address.ts";
import type { Responder } from "./route-texts.ts";
import { isFailedDial, isUnreachable, wasNeverGreeted } from "./unreachable-error.ts";

/** How a client reaches one broker. A call for which `wayOf` has no way waits for a search. */
export type Route =
  /** No way has worked yet. */
  | { readonly state: "unknown" }
  /** The advertised address leads to this broker. */
  | { readonly state: "direct" }
  /** It was direct, and now no way works. The entries are asked again at `untilMs`. */
  | { readonly state: "down"; readonly untilMs: number }
  /** Nothing relays, and the advertised address may lead to any broker. */
  | { readonly state: "shared" }
  /** A connection through the entry works. One that is redialled has had no search since. */
  | { readonly state: "relayed"; readonly entry: string; readonly isRedialled?: true }
  /** One socket got to a failed broker behind the entry. The next call dials without a search. */
  | { readonly state: "redialling"; readonly entry: string }
  /** The connection has failed. It is kept, because the broker may be to blame. */
  | { readonly state: "doubted"; readonly entry: string }
  /** The entry was to blame, and the connection is given up. */
  | { readonly state: "abandoned"; readonly entry: string };

/** What probes and metadata currently say about the addresses of a route. */
export interface RouteInputs {
  readonly advertisedLeadsTo: "this broker" | "some broker" | "unknown";
  readonly entryLeadsThere: boolean;
  readonly entriesRelay: boolean;
  readonly usesOnlyEntries: boolean;
  readonly nowMs: number;
}

/** Why a search has found nothing. `direct` is undefined if that address was silent or not tried. */
export interface SearchFailures {
  readonly direct: CodedError | undefined;
  readonly ofEntries: readonly CodedError[];
}

/** What a search, a call or the router has found out. */
export type RouteEvent =
  | { readonly type: "called" | "foundDirect" | "foundShared" | "foundNothing" | "brokerSilent" }
  | { readonly type: "foundEntry" | "entrySilent"; readonly entry: string }
  | { readonly type: "directProbeFailed" | "relayedCallFailed"; readonly error: CodedError };

/** What to do with the connections through entries, and with the calls that wait for a search. */
export type RouteEffect =
  | { readonly type: "retire" | "moveStreams" }
  | { readonly type: "connect" | "breakOff"; readonly entry: string }
  | { readonly type: "failCalls"; readonly error: CodedError };

type Step = readonly [next: Route, ...effects: RouteEffect[]];

const DOWN_MS = 1_000;

/** Makes every transition of a route. */
export function stepRoute(route: Route, event: RouteEvent, inputs: RouteInputs): Step {
  switch (event.type) {
    case "called": {
      const way = wayOf(route, inputs);
      if (way === "direct") return stepRoute(route, { type: "foundDirect" }, inputs);
      if (way !== "entry" || route.state !== "redialling") return [route];
      return stepRoute(route, { type: "foundEntry", entry: route.entry }, inputs);
    }
    case "foundDirect":
      return [{ state: "direct" }, { type: "retire" }, { type: "moveStreams" }];
    case "foundShared":
      return [{ state: "shared" }, { type: "retire" }];
    case "foundEntry": {
      const { entry } = event;
      if (route.state === "redialling" && route.entry === entry)
        return [{ state: "relayed", entry, isRedialled: true }];
      if (lastEntryOf(route) === entry && route.state !== "abandoned")
        return [{ state: "relayed", entry }];
      return [{ state: "relayed", entry }, { type: "retire" }, { type: "connect", entry }];
    }
    case "foundNothing":
      return [wasDirect(route) ? { state: "down", untilMs: inputs.nowMs + DOWN_MS } : route];
    case "directProbeFailed": {
      // The broker is probably down, and failover must not wait for the entries to say so.
      const { error } = event;
      const isDown =
        isUnreachable(error) && !isForeign(error) && inputs.advertisedLeadsTo === "unknown";
      return wasDirect(route) && isDown ? [route, { type: "failCalls", error }] : [route];
    }
    case "relayedCallFailed":
      // Behind a load balancer, new sockets may get to an entry that does relay.
      if ("entry" in route && cannotRelay(event.error))
        return [{ ...route, state: "abandoned" }, { type: "retire" }];
      // With probes in between, round robin could give every replacement to the same broker.
      if ("entry" in route && mayRedial(route, event.error, inputs))
        return [{ state: "redialling", entry: route.entry }];
      return [isUnreachable(event.error) ? doubted(route) : route];
    case "brokerSilent":
      return [doubted(route)];
    case "entrySilent": {
      const { entry } = event;
      const next: Route = lastEntryOf(route) === entry ? { state: "abandoned", entry } : route;
      return [next, { type: "breakOff", entry }];
    }
  }
}

/** The way that a call can take without a search. */
export function wayOf(
  { state }: Route,
  inputs: RouteInputs,
): "direct" | "shared" | "entry" | "none" {
  if (state !== "unknown" && inputs.advertisedLeadsTo === "this broker") return "direct";
  if (state === "redialling" && (inputs.entriesRelay || inputs.entryLeadsThere)) return "entry";
  if (state === "relayed" && inputs.entryLeadsThere) return "entry";
  const isShared = state === "shared" && inputs.advertisedLeadsTo === "some broker";
  return isShared && !inputs.entriesRelay ? "shared" : "none";
}

/** Whether a search leaves the entries alone, because they have just failed to reach the broker. */
export function sparesEntries(route: Route, { nowMs }: RouteInputs): boolean {
  return route.state === "down" && nowMs < route.untilMs;
}

/** Without relaying, naming a broker changes nothing at the address that the direct probe tries. */
export function leadsTo(brokerId: number, entry: Responder, isProbedDirectly = false): boolean {
  return entry.relays || (entry.brokerId === brokerId && !isProbedDirectly);
}

/** Whether a failure may be due to the advertised address, and so should say why no entry helps. */
export function lacksEntry(route: Route, isAddressGiven: boolean): boolean {
  return !isAddressGiven && !wasDirect(route) && !("entry" in route);
}

/** The entry through which the broker was last reached, if it was. */
export function lastEntryOf(route: Route): string | undefined {
  return "entry" in route ? route.entry : undefined;
}

/** Whether the broker was last reached at its advertised address. */
function wasDirect({ state }: Route): boolean {
  return state === "direct" || state === "down";
}

/** A broker that waits with an empty disk belongs to no cluster, and so knows no other broker. */
function cannotRelay({ code, details }: CodedError): boolean {
  return details["subcode"] === SUBCODE.notRelayed || code === "CLUSTER_NOT_FORMED";
}

/** A refused dial gets only one more try, because the entry itself may be down. */
function mayRedial(route: Route, error: CodedError, { entriesRelay }: RouteInputs): boolean {
  if (wasNeverGreeted(error)) return route.state !== "abandoned";
  return entriesRelay && isFailedDial(error) && route.state === "relayed" && !route.isRedialled;
}

function doubted(route: Route): Route {
  return route.state === "relayed" ? { ...route, state: "doubted" } : route;
}

/** The most telling failure; undefined if the advertised address is still worth a try. */
export function searchError(
  route: Route,
  { direct, ofEntries }: SearchFailures,
  inputs: RouteInputs,
): CodedError | undefined {
  // An entry that is down may relay when it is back, so its failure comes before an obstacle.
  const ofEntry = ofEntries.find(({ details }) => details["relayObstacle"] === undefined);
  if (inputs.usesOnlyEntries) return ofEntry ?? ofEntries[0];
  const mayRelay = ofEntry !== undefined && (inputs.entriesRelay || "entry" in route);
  if (!mayRelay) return inputs.advertisedLeadsTo === "unknown" ? direct : undefined;
  if ("entry" in route || direct === undefined || isAccessError(ofEntry)) return ofEntry;
  // Another cluster at the advertised address is no reason to give up while the entries may help.
  return isForeign(direct) && !direct.retriable ? asOutage(direct) : direct;
}
