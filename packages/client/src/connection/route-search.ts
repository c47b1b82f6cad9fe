import { CodedError, deferred, type Time } from "@stratalog/base";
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
  /** Undefined while the probe is running. */
  let direct: CodedError | "works" | undefined;
  const works = deferred<undefined>();
  const probeDirect = async (): Promise<void> => {
    if (plan.direct === undefined) return;
    const outcome = (await plan.direct(scope.signal)) ?? "works";
    if (direct !== "works") direct = outcome;
    if (direct === "works") works.resolve(undefined);
    else if (!scope.isClosed) plan.onDirectFailure(direct);
  };
  const repeatDirect = async (): Promise<void> => {
    while (direct instanceof CodedError) {
      await scope.waitFor(works.promise, REPEAT_MS);
      if (scope.isClosed) return;
      await probeDirect();
    }
  };
  try {
    const probing = probeDirect();
    void probing.then(repeatDirect);
    if (!plan.wasRelayed) await scope.waitFor(probing, HEAD_START_MS);
    for (;;) {
      parent.check();
      if (direct === "works") return DIRECT;
      const startMs = clock.monotonicMs();
      const found = await Promise.race([works.promise, tryEntries(plan, scope)]);
      if (found !== undefined && "entry" in found) {
        // A broker that has just started or woken up responds on both ways at about the same time.
        const graceMs = Math.min(HEAD_START_MS, clock.monotonicMs() - startMs);
        if (direct instanceof CodedError) await scope.waitFor(probeDirect(), HEAD_START_MS);
        else await scope.waitFor(probing, graceMs);
      }
      const state = direct as CodedError | "works" | undefined;
      parent.check();
      if (found === undefined || state === "works") return DIRECT;
      if ("entry" in found) return { way: "entry", entry: found.entry, direct: state };
      const awaitsDirect = state === undefined && plan.direct !== undefined && !plan.wasRelayed;
      if (awaitsDirect) await scope.waitFor(probing, REPEAT_MS);
      if (!awaitsDirect || direct instanceof CodedError) {
        return { way: "none", direct: direct as CodedError | undefined, ofEntries: found.failures };
      }
    }
  } finally {
    scope.close();
  }
}

/** Tries each entry when the one before it has failed, or has had its head start. */
async function tryEntries<Entry>(
  { entries, probeEntry }: SearchPlan<Entry>,
  scope: Scope,
): Promise<{ readonly entry: Entry } | { readonly failures: readonly CodedError[] }> {
  const failures: CodedError[] = [];
  const over = deferred<void>();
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
