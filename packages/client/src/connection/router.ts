import type { Timer, Timers } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";
import { AddressOrder, type Doubt, type Standing } from "./core/address-order.ts";
import type { MetadataCache } from "./core/metadata-cache.ts";
import { noRelayError } from "./core/route-texts.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import type { Connection } from "../ports/transport.ts";
import type { Scope } from "../runtime/scope.ts";
import { BrokerRoute } from "./broker-route.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { Entries } from "./entries.ts";
import { EntryConnection } from "./entry-connection.ts";

/** Which addresses a client may use to reach a particular broker. */
export type RouteChoice = "auto" | "direct" | "entry";

/** What a router needs of its client. */
export interface RouterOptions {
  readonly brokers: readonly string[];
  readonly route: RouteChoice;
  readonly requestTimeoutMs: number;
  readonly cache: MetadataCache;
  readonly scope: Scope;
  /** Tries one address after another, until the client's cluster responds with its brokers. */
  readonly refreshBrokers: () => Promise<void>;
}

/** One way for a call that any broker can serve. */
export interface Candidate {
  /** An address, or a broker with its entry. */
  readonly name: string;
  readonly connection: () => Connection;
}

/** The pauses between the probes of addresses that the client avoids. They double. */
const RECHECK_MS = { first: 1_000, max: 30_000 };
/** Twice the number of brokers that a cluster may have. */
const ROUTES_MAX = 2_000;

/** Chooses the addresses of a client's calls, and returns to direct connections when those work. */
export class Router {
  readonly #environment: ClientEnvironment;
  readonly #options: RouterOptions;
  readonly #pool: ConnectionPool;
  readonly #entries: Entries;
  readonly #order: AddressOrder;
  /** By broker id and advertised address. */
  readonly #routes = new Map<string, BrokerRoute>();
  /** By address: the connections that replace the pool's for calls that any broker can serve. */
  readonly #redialled = new Map<string, EntryConnection>();
  #recheckTimer: Timer | undefined;

  constructor(environment: ClientEnvironment, options: RouterOptions) {
    const { clock, timers, backgroundTimers = timers, transport, logger } = environment;
    const backgroundTime = { clock, timers: backgroundTimers };
    const shared = { ...options, time: environment, backgroundTime };
    this.#environment = environment;
    this.#options = options;
    this.#order = new AddressOrder(options.brokers);
    this.#pool = new ConnectionPool(transport, shared);
    this.#entries = new Entries({
      ...shared,
      given: options.brokers,
      isOnlyWay: options.route === "entry",
      pool: this.#pool,
      logger,
      onDetour: () => this.#recheckAfter(RECHECK_MS.first),
    });
  }

  /** The connection to a broker that advertises this address. */
  broker(brokerId: number, address: string): Connection {
    return this.#isRouted(address) ? this.#route(brokerId, address) : this.#pool.get(address);
  }

  /** The ways for a call that any broker can serve, in the order in which to try them. */
  candidates(preference: { readonly brokerId: number | undefined; readonly rotates: boolean }) {
    const { cache, brokers, route } = this.#options;
    const detours = new Map<string, BrokerRoute>();
    const names = new Map<number, string>();
    for (const brokerId of cache.brokerIds()) {
      const address = cache.address(brokerId) ?? "";
      const known = this.#routes.get(keyOf(brokerId, address));
      const isRelayed = known?.isRelayed === true;
      if (isRelayed) detours.set(nameOf(known), known);
      if (isRelayed || route !== "entry") names.set(brokerId, isRelayed ? nameOf(known) : address);
    }
    const listed = new Set([...brokers, ...names.values()]);
    // Where some brokers need an entry, the advertised addresses of the others are probably dead too.
    const avoidsUnproven = this.#relayed().length > 0;
    const standingOf = (name: string): Standing => {
      if (detours.has(name)) return "relayed";
      if (!listed.has(name)) return "unusable";
      if (!this.#isRouted(name)) return "good";
      const isReachable = this.#pool.checkOf(name)?.isReachable;
      if (isReachable === true) return "good";
      if (avoidsUnproven && !brokers.includes(name)) return "unproven";
      return isReachable === undefined ? "untried" : "failed";
    };
    const first = preference.brokerId === undefined ? undefined : names.get(preference.brokerId);
    const { ordered, skipped } = this.#order.candidates(
      // The entries take turns too, because the only relayed broker may be cut off from its peers.
      [...names.values(), ...(avoidsUnproven ? brokers : [])],
      { first, rotates: preference.rotates, standingOf },
      this.#environment.clock.monotonicMs(),
    );
    if (
      cache.clusterId !== undefined &&
      (preference.rotates || avoidsUnproven || first !== undefined)
    ) {
      skipped.some((address) => this.#entries.at(address).check.probeIfDue());
    }
    const connectionTo = (name: string): Connection =>
      detours.get(name) ?? this.#redialled.get(name) ?? this.#pool.get(name);
    return ordered.map((name): Candidate => ({ name, connection: () => connectionTo(name) }));
  }

  /**
   * Dials a load balancer again if the broker behind it does not seem to help. One that is cut off
   * from its peers still responds, but names no new leader, and a balancer keeps open connections.
   */
  noteDoubt({ name }: Candidate, doubt: Doubt): void {
    const nowMs = this.#environment.clock.monotonicMs();
    if (!this.#order.noteDoubt(name, doubt, nowMs) || !this.#dependsOnBalancer(name)) return;
    const onClosed = this.#options.scope.onClose(() => connection.close());
    const connection: EntryConnection = new EntryConnection(this.#entries.through(name), {
      onClosed,
    });
    this.#redialled.get(name)?.retire();
    this.#redialled.set(name, connection);
  }

  noteSetback(): void {
    this.#order.noteSetback();
  }

  noteAnswer({ name }: Candidate): void {
    this.#order.noteAnswer(name);
  }

  noteFailure({ name }: Pick<Candidate, "name">): void {
    this.#order.noteFailure(name, this.#environment.clock.monotonicMs());
    const uses = (route: BrokerRoute): boolean => [nameOf(route), route.entry].includes(name);
    const entry = this.#relayed().find(uses)?.entry;
    if (entry !== undefined) void this.#leaveIfSilent(entry);
  }

  noteHoldUp({ name }: Candidate): void {
    this.#order.noteHoldUp(name, this.#environment.clock.monotonicMs());
  }

  /** Notes that a broker has not responded. If it is relayed, the entry may be to blame. */
  suspect(brokerId: number, address: string): void {
    const route = this.#routes.get(keyOf(brokerId, address));
    if (route?.entry !== undefined) route.handle({ type: "brokerSilent" });
    this.noteSetback();
    this.noteFailure({ name: route === undefined ? address : nameOf(route) });
  }

  usesEntry(brokerId: number): boolean {
    return this.#relayed().some((route) => route.brokerId === brokerId);
  }

  /** Where the client looks for a broker, and why no entry helps if none does. */
  describe(brokerId: number, address: string): { place: string; obstacle: string | undefined } {
    const route = this.#routes.get(keyOf(brokerId, address));
    const entry = route?.entry;
    return { place: entry ? `through ${entry}` : `at ${address}`, obstacle: route?.obstacle };
  }

  /** Throws if the client may only use entries, and those cannot lead to all the brokers. */
  checkEntries({ brokers }: GetMetadataResponse): void {
    const { isOnlyWay, given, refuser } = this.#entries;
    const runningCount = brokers.filter(({ fenced }) => !fenced).length;
    if (isOnlyWay && refuser && runningCount > given.length) throw noRelayError(refuser);
  }

  /** Closes every socket at once. */
  close(): void {
    this.#recheckTimer?.cancel();
    for (const route of this.#routes.values()) route.close();
    this.#pool.close();
  }

  /** A custom transport cannot probe, so it gets the advertised addresses as they are. */
  #isRouted(address: string): boolean {
    return this.#options.route !== "direct" && this.#pool.canProbe(address);
  }

  /** Whether an address may be a load balancer, and the advertised ones are no substitute. */
  #dependsOnBalancer(address: string): boolean {
    const { cache, scope } = this.#options;
    const relays = this.#pool.checkOf(address)?.identity?.relays === true;
    const own = cache.addresses().filter((each) => !cache.isShared(each));
    if (!relays || own.includes(address) || cache.brokerCount === 1 || scope.isClosed) return false;
    return this.#relayed().length > 0 || !own.some((at) => this.#pool.checkOf(at)?.isReachable);
  }

  #route(brokerId: number, address: string): BrokerRoute {
    const key = keyOf(brokerId, address);
    let route = this.#routes.get(key);
    if (route === undefined) {
      for (const [oldKey, oldest] of this.#routes) {
        if (this.#routes.size < ROUTES_MAX) break;
        this.#routes.delete(oldKey);
        oldest.close();
      }
      route = new BrokerRoute(brokerId, address, this.#entries);
      this.#routes.set(key, route);
    }
    return route;
  }

  /** No new leader ends the wait for a frozen entry, and the keepalive takes half a minute. */
  async #leaveIfSilent(entry: string): Promise<void> {
    if (this.#options.scope.isClosed || !(await this.#entries.hasFallenSilent(entry))) return;
    for (const route of this.#routes.values()) route.handle({ type: "entrySilent", entry });
  }

  #relayed(): BrokerRoute[] {
    return [...this.#routes.values()].filter(({ entry }) => entry !== undefined);
  }

  #recheckAfter(pauseMs: number): void {
    const { backgroundTimers } = this.#environment;
    const { route, scope } = this.#options;
    if (backgroundTimers === undefined || route === "entry" || scope.isClosed) return;
    this.#recheckTimer ??= Router.#weakTimer(new WeakRef(this), backgroundTimers, pauseMs);
  }

  /** The timer does not hold the router, because a program may never close its client. */
  static #weakTimer(reference: WeakRef<Router>, timers: Timers, pauseMs: number): Timer {
    return timers.after(pauseMs, () => {
      const router = reference.deref();
      if (router !== undefined) void router.#recheck(pauseMs);
    });
  }

  /** All probes run at once, because a dial keeps the process running until it is given up. */
  async #recheck(pauseMs: number): Promise<void> {
    const { cache } = this.#options;
    const recheck = async (route: BrokerRoute): Promise<void> => {
      // The broker may advertise another address by now, where the next stream would go.
      const current = this.#route(route.brokerId, cache.address(route.brokerId) ?? route.address);
      const isGone = cache.brokerCount > 0 && cache.address(route.brokerId) === undefined;
      if (!isGone && current.mayBeDirect && !current.isDirect)
        await current.direct.check.probeBriefly();
      if (isGone || current.isDirect) route.handle({ type: "foundDirect" });
    };
    await Promise.all(this.#relayed().map(recheck));
    this.#recheckTimer = undefined;
    if (this.#relayed().length > 0)
      return this.#recheckAfter(Math.min(RECHECK_MS.max, 2 * pauseMs));
    for (const connection of this.#redialled.values()) connection.retire();
    this.#redialled.clear();
  }
}

function keyOf(brokerId: number, address: string): string {
  return `${brokerId} ${address}`;
}

function nameOf({ brokerId, address, entry }: BrokerRoute): string {
  return entry === undefined ? address : `broker ${brokerId} through ${entry}`;
}
