import { CodedError, present, SUBCODE } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import {
  lacksEntry,
  lastEntryOf,
  leadsTo,
  type Route,
  type RouteEffect,
  type RouteEvent,
  type RouteInputs,
  searchError,
  sparesEntries,
  stepRoute,
  wayOf,
} from "./core/route.ts";
import { noRelayError, withObstacle } from "./core/route-texts.ts";
import { brief, isUnreachable } from "./core/unreachable-error.ts";
import type {
  CallLimits,
  Connection,
  MethodRequest,
  MethodResponse,
  OutgoingStream,
  StreamListener,
  StreamName,
  UnaryName,
} from "../ports/transport.ts";
import { type CheckedConnection, leftAfter, openAfter } from "./checked-connection.ts";
import type { Entries } from "./entries.ts";
import { EntryConnection } from "./entry-connection.ts";
import { searchRoute } from "./route-search.ts";

/** The connection to one broker. It holds the `Route`, runs its searches and applies its effects. */
export class BrokerRoute implements Connection {
  readonly brokerId: number;
  /** The advertised address. */
  readonly address: string;
  readonly #entries: Entries;
  /** Those that are open, including the ones that only finish their calls and streams. */
  readonly #detours = new Set<EntryConnection>();
  /** The newest of them. */
  #detour: EntryConnection | undefined;
  #route: Route = { state: "unknown" };
  /** Gives the waiting calls their connection. A failure may come before the search ends. */
  #verdict: PromiseWithResolvers<Connection> | undefined;
  /** What an entry has last said when it could not relay to this broker. */
  #relayRefusal: string | undefined;

  constructor(brokerId: number, address: string, entries: Entries) {
    this.brokerId = brokerId;
    this.address = address;
    this.#entries = entries;
  }

  get entry(): string | undefined {
    return lastEntryOf(this.#route);
  }

  /** Whether a call would go through an entry at once. */
  get isRelayed(): boolean {
    return this.#route.state === "relayed" && this.#routeInputs().entryLeadsThere;
  }

  /** Whether the advertised address is known to lead to this broker alone. */
  get isDirect(): boolean {
    const { isConfirmed, identity } = this.direct.check;
    return isConfirmed && identity?.brokerId === this.brokerId && this.mayBeDirect;
  }

  /** A probe proves nothing about an address that several brokers advertise. */
  get mayBeDirect(): boolean {
    return !this.#entries.isOnlyWay && !this.#entries.cache.isShared(this.address);
  }

  get direct(): CheckedConnection {
    return this.#entries.at(this.address);
  }

  /** Why no entry helps, unless the advertised address is known to be right. */
  get obstacle(): string | undefined {
    if (!lacksEntry(this.#route, this.#entries.given.includes(this.address))) return undefined;
    return this.#entries.obstacle ?? this.#relayRefusal;
  }

  call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    limits: CallLimits,
  ): Promise<MethodResponse<S, M>> {
    const ready = this.#ready();
    if (ready !== undefined) return ready.call(service, method, request, limits);
    const left = leftAfter(this.#entries.time.clock, limits);
    return this.#await(limits).then((found) => found.call(service, method, request, left()));
  }

  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
  ): OutgoingStream<MethodRequest<S, M>> {
    const open = (found: Connection) => found.open(service, method, listener);
    const ready = this.#ready();
    if (ready !== undefined) return open(ready);
    const onFailure = (thrown: unknown): void => listener.onEnd(CodedError.from(thrown));
    return openAfter((limits) => this.#await(limits), { open, onFailure }, this.#entries.scope);
  }

  handle(event: RouteEvent): void {
    const [next, ...effects] = stepRoute(this.#route, event, this.#routeInputs());
    this.#route = next;
    for (const effect of effects) this.#apply(effect);
  }

  close(): void {
    for (const detour of this.#detours) detour.close();
    this.#entries.closeAt(this.address);
  }

  #routeInputs(): RouteInputs {
    const { relays, isOnlyWay, time } = this.#entries;
    const { isConfirmed, identity } = this.#entries.at(this.entry ?? this.address).check;
    const other = this.direct.check.isConfirmed ? "some broker" : "unknown";
    return {
      advertisedLeadsTo: this.isDirect ? "this broker" : other,
      entryLeadsThere: isConfirmed && identity !== undefined && leadsTo(this.brokerId, identity),
      entriesRelay: relays,
      usesOnlyEntries: isOnlyWay,
      nowMs: time.clock.monotonicMs(),
    };
  }

  #apply(effect: RouteEffect): void {
    const { timers } = this.#entries.time;
    switch (effect.type) {
      case "connect": {
        const detour = new EntryConnection(this.#entries.through(effect.entry, this.brokerId), {
          onFailure: (error) => this.handle({ type: "relayedCallFailed", error }),
          onClosed: (): void => void this.#detours.delete(detour),
        });
        this.#detour = detour;
        return void this.#detours.add(detour);
      }
      case "retire":
        return this.#detours.forEach((detour) => detour.retire());
      case "moveStreams":
        // The caller may be the owner of one of these streams, in the middle of its own work.
        return this.#detours.forEach((detour) => timers.endOfTurn(() => detour.moveStreams()));
      case "breakOff":
        for (const detour of this.#detours) if (detour.address === effect.entry) detour.breakOff();
        return;
      case "failCalls":
        return this.#verdict?.reject(effect.error);
    }
  }

  #ready(): Connection | undefined {
    if (this.#route.state === "direct" && this.isDirect) return this.direct;
    const way = wayOf(this.#route, this.#routeInputs());
    this.handle({ type: "called" });
    return way === "none" ? undefined : way === "entry" ? this.#detour : this.direct;
  }

  async #await(limits: CallLimits): Promise<Connection> {
    const { scope } = this.#entries;
    scope.check(limits.signal);
    const verdict = this.#verdict ?? this.#beginSearch();
    try {
      const late = (): CodedError => new CodedError("REQUEST_TIMED_OUT", "no answer in time");
      return await scope.within(verdict.promise, limits, late);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      const isExplained = error.message === this.#relayRefusal || !isUnreachable(error);
      const obstacle = isExplained ? undefined : this.obstacle;
      const { code, message, details, cause } = obstacle ? withObstacle(error, obstacle) : error;
      // The call itself was not sent, even if a probe was.
      throw new CodedError(code, message, { details, cause, outcomeUnknown: false });
    }
  }

  #beginSearch(): PromiseWithResolvers<Connection> {
    const verdict = Promise.withResolvers<Connection>();
    this.#verdict = verdict;
    void this.#search()
      .finally(() => (this.#verdict = undefined))
      .then(
        (value) => verdict.resolve(value),
        (error: unknown) => verdict.reject(error),
      );
    return verdict;
  }

  async #search(): Promise<Connection> {
    const entries = this.#entries;
    const listing = entries.listBrokers();
    const { check } = this.direct;
    if (listing !== undefined && this.mayBeDirect && !check.isConfirmed) void check.probeBriefly();
    await listing;
    if (sparesEntries(this.#route, this.#routeInputs())) {
      await this.direct.confirm(entries.scope.signal);
      if (this.isDirect) return this.direct;
    }
    const result = await searchRoute<CheckedConnection>(
      {
        direct: this.mayBeDirect ? (signal) => this.#probeDirect(signal) : undefined,
        entries: entries.toward(this.address),
        probeEntry: (entry, signal) => this.#probeEntry(entry, signal),
        wasRelayed: this.entry !== undefined,
        onDirectFailure: (error) => this.handle({ type: "directProbeFailed", error }),
      },
      entries.backgroundTime,
      entries.scope,
    );
    if (result.way === "entry") {
      const { entry, direct } = result;
      this.handle({ type: "foundEntry", entry: entry.address });
      const silence = this.mayBeDirect ? "no response" : "several brokers advertise it";
      entries.noteDetour(this, entry, direct === undefined ? silence : brief(direct));
      return present(this.#detour, "the connection of a relayed route");
    }
    this.handle({ type: result.way === "direct" ? "foundDirect" : "foundNothing" });
    if (result.way === "direct") return this.direct;
    const error = searchError(this.#route, result, this.#routeInputs());
    if (error !== undefined) throw error;
    const { brokerId } = await this.direct.confirm(entries.scope.signal);
    if (brokerId !== this.brokerId) entries.noteMisdirection(this, brokerId);
    this.handle({ type: "foundShared" });
    return this.direct;
  }

  async #probeDirect(signal: AbortSignal): Promise<CodedError | undefined> {
    try {
      const { brokerId } = await this.direct.confirm(signal);
      return brokerId === this.brokerId ? undefined : otherBroker(brokerId);
    } catch (thrown) {
      return CodedError.from(thrown);
    }
  }

  async #probeEntry(
    entry: CheckedConnection,
    signal: AbortSignal,
  ): Promise<CodedError | undefined> {
    try {
      const identity = await entry.confirm(signal);
      const isProbedDirectly = entry.address === this.address && !this.#entries.isOnlyWay;
      if (!leadsTo(this.brokerId, identity, isProbedDirectly))
        return noRelayError({ address: entry.address, identity });
      this.#entries.scope.check(signal);
      // A connection of its own, because a failed call may close the broker's route meanwhile.
      const through = this.#entries.through(entry.address, this.brokerId);
      const { brokerId } = await through.probeTarget(signal).finally(() => through.close());
      return brokerId === this.brokerId ? undefined : otherBroker(brokerId);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.details["subcode"] === SUBCODE.notRelayed) this.#relayRefusal = error.message;
      return error;
    }
  }
}

function otherBroker(brokerId: number): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", `the address leads to broker ${brokerId}`);
}
