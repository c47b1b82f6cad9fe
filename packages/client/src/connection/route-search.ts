import type { CodedError, Time } from "@stratalog/base";
import { isForeign } from "./core/foreign-address.ts";
import type { SearchFailures } from "./core/route.ts";
import { isUnreachable } from "./core/unreachable-error.ts";
import { Scope } from "../runtime/scope.ts";

/** Resolves with undefined if a way leads to the broker, and otherwise with the reason. */
export type Probe = (signal: AbortSignal) => Promise<CodedError | undefined>;

/** The ways to one broker, and what the client has seen of them before. */
export interface SearchPlan<Entry> {
  /** Undefined if the advertised address must not be used. */
  readonly direct: Probe | undefined;
  /** The most promising comes first. There is at least one. */
  readonly entries: readonly Entry[];
  readonly probeEntry: (entry: Entry, signal: AbortSignal) => ReturnType<Probe>;
  /** Whether the broker was last reached through an entry. */
  readonly wasRelayed: boolean;
  /** Called as soon as the advertised address has failed. */
  readonly onDirectFailure: (error: CodedError) => void;
}

/** The way that was found. `direct` is the failure at the advertised address, if it has failed. */
export type SearchResult<Entry> =
  | { readonly way: "direct" }
  | { readonly way: "entry"; readonly entry: Entry; readonly direct: CodedError | undefined }
  | ({ readonly way: "none" } & SearchFailures);

/** How long one way is tried alone, before the next is tried as well. */
const HEAD_START_MS = 250;
/** After an entry has refused, the silent ones have this long to do better. */
const STRAGGLER_MS = 1_000;
/** While one way is silent, those that have failed are probed again this often. */
const REPEAT_MS = 1_000;
/** An address at which a starting broker has answered can be reached, however busy that broker is. */
const STARTING_MS = 5_000;
const DIRECT = { way: "direct" } as const;

/**
 * Finds a way to a broker. An entry is chosen only if the broker responds through it although the
 * direct probe had a head start. So a slow line, a busy machine or a broker that is down never
 * causes relaying: each of them holds up both probes.
 */
export async function searchRoute<Entry>(
  plan: SearchPlan<Entry>,
  { clock, timers }: Time,
  parent: Scope,
): Promise<SearchResult<Entry>> {
  const scope = new Scope("client", timers, parent);
  try {
    const direct = new DirectWay(plan, scope);
    if (!plan.wasRelayed) await scope.waitFor(direct.firstProbe, HEAD_START_MS);
    for (;;) {
      parent.check();
      if (direct.is("working")) return DIRECT;
      const startMs = clock.monotonicMs();
      const found = await Promise.race([direct.whenWorking, tryEntries(plan, scope)]);
      if (found !== undefined && "entry" in found) {
        // A broker that has just started or woken up responds on both ways at about the same time.
        const graceMs = Math.min(HEAD_START_MS, clock.monotonicMs() - startMs);
        const retryMs = direct.failure?.code === "CLUSTER_NOT_FORMED" ? STARTING_MS : HEAD_START_MS;
        if (direct.is("failed")) await scope.waitFor(direct.probe(), retryMs);
        else await scope.waitFor(direct.firstProbe, graceMs);
      }
      parent.check();
      if (found === undefined || direct.is("working")) return DIRECT;
      if ("entry" in found) return { way: "entry", entry: found.entry, direct: direct.failure };
      // Every entry has failed, but an advertised address that is silent may still respond.
      const awaitsDirect = direct.is("silent") && !plan.wasRelayed;
      if (awaitsDirect) await scope.waitFor(direct.firstProbe, REPEAT_MS);
      if (!awaitsDirect || direct.is("failed")) {
        return { way: "none", direct: direct.failure, ofEntries: found.failures };
      }
    }
  } finally {
    scope.close();
  }
}

type DirectPlan = Pick<SearchPlan<unknown>, "direct" | "onDirectFailure">;

/** What a search knows about the advertised address. */
type DirectState =
  /** The plan does not allow the address. */
  | { readonly state: "unused" }
  /** The first probe has not ended. */
  | { readonly state: "silent" }
  /** Every probe so far has failed. The address is probed again, because the broker may return. */
  | { readonly state: "failed"; readonly error: CodedError }
  /** A probe has reached the broker. A slower probe that fails does not change this state. */
  | { readonly state: "working" };

/** Probes the advertised address until it works, or the scope closes. */
class DirectWay {
  /** Resolves when the first probe has succeeded or failed. */
  readonly firstProbe: Promise<void>;
  readonly #plan: DirectPlan;
  readonly #scope: Scope;
  readonly #working = Promise.withResolvers<undefined>();
  #known: DirectState;

  constructor(plan: DirectPlan, scope: Scope) {
    this.#plan = plan;
    this.#scope = scope;
    this.#known = { state: plan.direct === undefined ? "unused" : "silent" };
    this.firstProbe = this.probe();
    void this.firstProbe.then(() => this.#repeatWhileFailed());
  }

  get whenWorking(): Promise<undefined> {
    return this.#working.promise;
  }

  get failure(): CodedError | undefined {
    return this.#known.state === "failed" ? this.#known.error : undefined;
  }

  is(state: DirectState["state"]): boolean {
    return this.#known.state === state;
  }

  async probe(): Promise<void> {
    if (this.#plan.direct === undefined) return;
    const error = await this.#plan.direct(this.#scope.signal);
    if (error === undefined || this.is("working")) {
      this.#known = { state: "working" };
      this.#working.resolve(undefined);
    } else {
      this.#known = { state: "failed", error };
      if (!this.#scope.isClosed) this.#plan.onDirectFailure(error);
    }
  }

  async #repeatWhileFailed(): Promise<void> {
    while (this.is("failed")) {
      await this.#scope.waitFor(this.whenWorking, REPEAT_MS);
      if (this.#scope.isClosed) return;
      await this.probe();
    }
  }
}

/** Tries each entry when the one before it has failed, or has had its head start. */
async function tryEntries<Entry>(
  { entries, probeEntry }: SearchPlan<Entry>,
  scope: Scope,
): Promise<{ readonly entry: Entry } | { readonly failures: readonly CodedError[] }> {
  const failures: CodedError[] = [];
  const over = Promise.withResolvers<void>();
  let found: Entry | undefined;
  const attempt = async (entry: Entry): Promise<void> => {
    const failure = await probeEntry(entry, scope.signal);
    if (failure === undefined) found ??= entry;
    else failures.push(failure);
    if (failure === undefined || failures.length === entries.length) over.resolve();
    else if (isRefusal(failure))
      void scope.waitFor(over.promise, STRAGGLER_MS).then(() => over.resolve());
  };
  for (const entry of entries) {
    if (found !== undefined || scope.isClosed) break;
    await scope.waitFor(Promise.race([attempt(entry), over.promise]), HEAD_START_MS);
  }
  await Promise.race([over.promise, scope.closed]);
  return found === undefined ? { failures: [...failures] } : { entry: found };
}

/** Whether a broker of the cluster has responded. The transport's own errors have a cause. */
function isRefusal(error: CodedError): boolean {
  if (!isUnreachable(error)) return true;
  return error.code === "BROKER_NOT_AVAILABLE" && error.cause === undefined && !isForeign(error);
}
