import { CodedError, sleep } from "@stratalog/base";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { isUserActive } from "./attention.ts";
import { browserClock, browserTimers } from "./browser-time.ts";
import { Observable, useObserved } from "./observable.ts";

/** The last answer, and the error if the attempt after it failed. */
export interface Loaded<T> {
  readonly data?: T | undefined;
  readonly error?: CodedError | undefined;
}

/** A slow answer is a large or a busy cluster's, so the pause after it is this many times as long. */
const PAUSE_FACTOR = 5;
const PAUSE_MS_MAX = 5_000;
const RETRY_MS = 1_000;
/** A page that is merely open pauses this many times as long. */
const UNATTENDED_FACTOR = 4;

/** Counts the changes that this page has made; what is polled loads again after each. */
const changeCount = new Observable(0);

/** Waits for a time, and then until the tab is in view: a hidden page asks nothing of the cluster. */
export async function pauseInView(pauseMs: number): Promise<void> {
  await sleep(browserTimers, pauseMs);
  while (document.hidden) {
    await new Promise((resolve) => addEventListener("visibilitychange", resolve, { once: true }));
  }
}

/**
 * Loads whenever one of `inputs` changes, and with `everyMs` again and again. `untilDue` may prolong
 * each pause, and must not reject.
 */
export function useLoaded<T>(
  load: () => Promise<T>,
  inputs: readonly unknown[],
  everyMs?: number,
  untilDue?: () => Promise<void>,
): Loaded<T> {
  const state = useMemo(() => new Observable<Loaded<T>>({}), inputs);
  const changes = useObserved(changeCount);
  useLayoutEffect(() => {
    let isOver = false;
    const run = async (): Promise<void> => {
      while (!isOver) {
        const startMs = browserClock.monotonicMs();
        const { data } = state.value;
        const next: Loaded<T> = await load().then(
          (fresh) => ({ data: fresh }),
          (error: unknown) => ({ data, error: CodedError.from(error) }),
        );
        if (isOver) return;
        state.set(next);
        const factor = isUserActive() || untilDue !== undefined ? 1 : UNATTENDED_FACTOR;
        const pauseMs = next.error?.retriable === true ? RETRY_MS : everyMs && factor * everyMs;
        if (pauseMs === undefined) return;
        const restMs = PAUSE_FACTOR * (browserClock.monotonicMs() - startMs);
        await pauseInView(Math.max(pauseMs, Math.min(restMs, PAUSE_MS_MAX)));
        if (!isOver) await untilDue?.();
      }
    };
    void run();
    return () => {
      isOver = true;
    };
  }, [state, everyMs !== undefined && changes]);
  return useObserved(state);
}

/** Runs what a user asks for, one thing at a time, and keeps its error. */
export function useAction() {
  const [state, setState] = useState<{ isBusy: boolean; error?: CodedError }>({ isBusy: false });
  const run = (action: () => Promise<unknown>): void => {
    if (state.isBusy) return;
    setState({ isBusy: true });
    void action()
      .then(
        () => setState({ isBusy: false }),
        (error: unknown) => setState({ isBusy: false, error: CodedError.from(error) }),
      )
      .then(() => changeCount.set(changeCount.value + 1));
  };
  return { ...state, run };
}
