/** Why an attempt at a job failed. */
export interface JobError {
  /**
   * A code that you can filter jobs by, cut to 64 bytes. It may be empty. The queue itself uses
   * LOCK_EXPIRED, INVALID_HEADER and UNREADABLE.
   */
  readonly code: string;
  /** The error message, cut to 200 bytes. */
  readonly message: string;
}

/** More than brokers keep, which cut at a byte. */
const CHARACTERS_MAX = 256;

/** What is stored of anything that was thrown: its `code`, or else its name, and its message. */
export function jobErrorOf(thrown: unknown): JobError {
  if (typeof thrown !== "object" || thrown === null) return { code: "", message: textOf(thrown) };
  const { code, name, message } = thrown as Partial<Record<string, unknown>>;
  // The `code` of a DOMException is a legacy number that says less than its name.
  const isNamed = typeof code === "number" && typeof name === "string" && "ABORT_ERR" in thrown;
  return { code: (isNamed ? "" : textOf(code)) || textOf(name), message: textOf(message) };
}

function textOf(value: unknown): string {
  if (typeof value === "string") return value.slice(0, CHARACTERS_MAX);
  return typeof value === "number" || typeof value === "bigint" ? String(value) : "";
}
