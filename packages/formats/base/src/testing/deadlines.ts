import process from "node:process";

const WAIT_MS_DEFAULT = 300_000;

/** The value of `TEST_WAIT_MS`. Throws if it is not a positive number. */
function parseWaitMs(text: string | undefined): number {
  if (text === undefined || text === "") return WAIT_MS_DEFAULT;
  if (/^[1-9]\d{0,7}$/.test(text)) return Number(text);
  throw new Error(`TEST_WAIT_MS must be a number of milliseconds, but it is "${text}"`);
}

const waitMs = parseWaitMs(process.env["TEST_WAIT_MS"]);

/**
 * All deadlines of tests in real time. They only end a test that hangs, and claim nothing about
 * speed, so a busy machine makes a test slower and does not fail it.
 */
export const DEADLINES = {
  /** For one condition, process or answer. */
  waitMs,
  /** For a client's `requestTimeoutMs`, which can be no longer. */
  requestMs: 300_000,
  /** For a test or a hook. A wait ends first, because it can say what did not happen. */
  testMs: 2 * waitMs,
  /** For a test that builds programs, or runs outside systems for minutes. */
  longTestMs: 8 * waitMs,
} as const;
