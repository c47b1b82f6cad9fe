import type { Logger } from "@stratalog/base";
import { warnOnce } from "../runtime/warn-once.ts";

/** In a request, a job or a record, these describe that object and not the record to be sent. */
const OWN_FIELDS = ["id", "key", "headers", "timestamp", "partition", "priority"];

/**
 * Programs pass a request, a job or a record as the options of a write, because it has a signal.
 * Returns such an object without its own id, key and the like, which must neither be stored nor get
 * the write refused. Other options are returned as they are.
 */
export function withoutContextFields<Options>(
  owner: string,
  given: Options,
  logger: Logger,
): Options {
  if (!isContext(given)) return given;
  const entries = Object.entries(given);
  const kept = entries.filter(([name]) => !OWN_FIELDS.includes(name));
  if (kept.length === entries.length) return given;
  const text = `${owner} got a record or a context as its options, whose fields are ignored: write { signal }`;
  warnOnce(logger, { option: "options" }, text);
  // The signal may be a getter of the class, which `Object.entries` leaves out.
  const signal: unknown = Reflect.get(given, "signal");
  return { ...Object.fromEntries(kept), signal } as Options;
}

/** Whether a value is an instance of a class, or has the fields of a record. */
function isContext(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Reflect.getPrototypeOf(value);
  const isPlain = prototype === null || Reflect.getPrototypeOf(prototype) === null;
  return !isPlain || "value" in value || "offset" in value;
}
