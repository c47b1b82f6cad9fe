import { type Clock, CodedError, sleep, type Timers } from "@stratalog/base";
import type { KeyIndexDescription } from "@stratalog/client";
import { EXIT } from "../output/exit-codes.ts";
import { shareBar } from "../output/figures.ts";
import type { Output } from "../output/output.ts";
import { indexText } from "./key-index-text.ts";

const POLL_MS = 200;
const BAR_COLUMNS = 30;
/** A broker's metadata may be stale, so the state from before the change counts only after this. */
const STALE_MS = 3_000;
const UNREACHABLE_MS = 60_000;

/** What the wait for a key index uses. */
export interface IndexWaitDependencies {
  readonly describe: () => Promise<KeyIndexDescription>;
  readonly output: Output;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * Shows the build of a key index until it ends, and resolves to the exit code. `before` is the index
 * before it was turned on.
 */
export async function awaitKeyIndex(
  topic: string,
  before: KeyIndexDescription,
  deps: IndexWaitDependencies,
): Promise<number> {
  const { output } = deps;
  const index = await endOfBuild(before, deps);
  if (index === undefined) {
    output.note("the build continues; run the same command to wait again");
    return EXIT.interrupted;
  }
  output.note(`key index: ${indexText(index)}`);
  if (index.state === "ready") return EXIT.ok;
  if (index.state === "off") {
    output.note("another change has turned it off");
    return EXIT.conflict;
  }
  output.note(
    `${topic} has no key index and works as before. To repartition its keys, copy it:\n  ` +
      `strata replay ${topic} --order-by time --json | ` +
      "strata produce NEW --json --repartition --keep-time-order",
  );
  return EXIT.error;
}

/** Undefined after Ctrl-C. */
async function endOfBuild(before: KeyIndexDescription, deps: IndexWaitDependencies) {
  const { describe, output, signal, clock, timers } = deps;
  let answeredMs = clock.monotonicMs();
  let buildingMs = answeredMs;
  while (!signal.aborted) {
    try {
      const index = await describe();
      answeredMs = clock.monotonicMs();
      if (index.state === "ready") return index;
      if (index.state === "building") buildingMs = answeredMs;
      else if (indexText(index) !== indexText(before)) return index;
      else if (answeredMs - buildingMs >= STALE_MS) return index;
      output.progress(`key index: building ${shareBar(index.fraction, BAR_COLUMNS)}`);
    } catch (thrown) {
      if (signal.aborted) break;
      const error = CodedError.from(thrown);
      const isTransient = error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
      if (!isTransient || clock.monotonicMs() - answeredMs >= UNREACHABLE_MS) throw error;
      output.progress(`waiting: ${error.message}`);
    }
    await sleep(timers, POLL_MS);
  }
  return undefined;
}
