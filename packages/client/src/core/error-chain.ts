/** Causes can form a circle, and an AggregateError can have thousands of errors. */
const ERRORS_MAX = 8;
const TEXT_LENGTH_MAX = 1_000;

/** A thrown value, and then its causes, those of an AggregateError included. */
export function errorChain(thrown: unknown): readonly unknown[] {
  const chain = [thrown];
  for (const error of chain) {
    const errors = fieldOf(error, "errors");
    const inner: readonly unknown[] = Array.isArray(errors) ? errors.slice(0, ERRORS_MAX) : [];
    for (const cause of [fieldOf(error, "cause"), ...inner]) {
      if (cause !== undefined && !chain.includes(cause) && chain.length < ERRORS_MAX)
        chain.push(cause);
    }
  }
  return chain;
}

/** The name, code and message of one thrown value, which need not be an Error. */
export function errorText(thrown: unknown): string {
  const [name, code, message] = ["name", "code", "message"].map((key) => fieldOf(thrown, key));
  if (typeof message !== "string") return valueText(thrown).slice(0, TEXT_LENGTH_MAX);
  const title = typeof name === "string" ? name : "Error";
  const label = typeof code === "string" || typeof code === "number" ? ` [${code}]` : "";
  return `${title}${label}: ${message.slice(0, TEXT_LENGTH_MAX)}`;
}

/** The stack of one thrown value; undefined when it has none. */
export function errorStack(thrown: unknown): string | undefined {
  const stack = fieldOf(thrown, "stack");
  return typeof stack === "string" ? stack : undefined;
}

/** A thrown value and its causes in one sentence. */
export function chainText(thrown: unknown): string {
  return errorChain(thrown).map(errorText).join("; caused by ");
}

/** The stacks of a thrown value and its causes. `lengthMax` limits each of them. */
export function chainStack(thrown: unknown, lengthMax = Infinity): string {
  const stacks = errorChain(thrown).map((error) => {
    const stack = errorStack(error) ?? errorText(error);
    if (stack.length <= lengthMax) return stack;
    // A long message must leave room for the frames.
    const frames = stack.match(/\n +at .*/g) ?? [];
    return `${errorText(error)}${frames.join("")}`.slice(0, lengthMax);
  });
  return stacks.join("\nCaused by: ");
}

/** The fields of a log line. pino reads `err`, and `stack` serves loggers that write plain JSON. */
export function errorFields(err: unknown): { readonly err: unknown; readonly stack: string } {
  return { err, stack: chainStack(err) };
}

/** Attaches an earlier failure that is not the error's cause. Node and pino print `errors` too. */
export function withEarlierError<Later extends Error>(error: Later, earlier: unknown): Later {
  return earlier === undefined
    ? error
    : Object.defineProperty(error, "errors", { value: [earlier] });
}

/** Describing an error must not throw another, whatever its getters do. */
function fieldOf(value: unknown, name: string): unknown {
  try {
    return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
  } catch {
    return undefined;
  }
}

function valueText(value: unknown): string {
  try {
    return typeof value === "object"
      ? (JSON.stringify(value) ?? "an object")
      : String(value as string);
  } catch {
    return "an object that cannot be shown";
  }
}
