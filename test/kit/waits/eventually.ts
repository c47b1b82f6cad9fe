import { DEADLINES, until } from "@stratalog/base/testing";

const POLL_MS = 100;

/** The pause between checks that run `strata`. Each takes tenths of a second of CPU time. */
export const COMMAND_POLL_MS = 1_000;

/** What is waited for. A function is called at the timeout, so it can describe the last state. */
type Description = string | (() => string | Promise<string>);
type Condition = () => boolean | Promise<boolean>;

/** Waits until a condition holds; at the deadline it rejects with its description. */
export function eventually(
  what: Description,
  holds: Condition,
  { waitMs = DEADLINES.waitMs, pollMs = POLL_MS } = {},
): Promise<void> {
  return until(holds, { what, waitMs, pollMs });
}

/** An {@link eventually} that polls often, for tests that act on a state which does not last. */
export function promptly(what: Description, holds: Condition): Promise<void> {
  return eventually(what, holds, { pollMs: 10 });
}
