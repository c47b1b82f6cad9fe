/**
 * A mark identifies some functions in V8's asynchronous stack traces, which list the functions that
 * call or await the current one. `AsyncLocalStorage` cannot replace them, because the body of a loop
 * inherits no context from its iterator.
 */
export type FunctionMark = readonly string[];

/** The names and places of the functions in one stack trace. */
export type StackFunctions = ReadonlySet<string>;

type AnyFunction = (...args: never[]) => unknown;

/** The position of a frame's function, which not every runtime tells. */
type Frame = NodeJS.CallSite & {
  getEnclosingLineNumber?(): number | null;
  getEnclosingColumnNumber?(): number | null;
};

const FRAMES_MAX = 200;
let markedCount = 0;

/** Gives closures a name that no other has, because all closures of one function look alike. */
export function markClosures(...closures: readonly AnyFunction[]): FunctionMark {
  const value = `stratalogHandler${++markedCount}`;
  for (const closure of closures) Object.defineProperty(closure, "name", { value });
  return [value];
}

/**
 * The function that has called `callee`, which must be running. If that is a generator, the mark
 * includes its reader, whose loop gets the generator's items.
 */
export function markOfCaller(callee: AnyFunction): FunctionMark {
  const frames = framesBelow(callee, FRAMES_MAX);
  let last = 0;
  while (isGeneratorStep(frames[last + 1])) last += 2;
  return frames.filter((_frame, index) => index <= last && index % 2 === 0).map(placeOf);
}

/** The functions that call or await the current one, directly or through others. */
export function currentCallers(): StackFunctions {
  const frames = framesBelow(currentCallers, FRAMES_MAX);
  return new Set(frames.flatMap((frame) => [frame.getFunctionName() ?? "?", placeOf(frame)]));
}

export function isAmong(mark: FunctionMark | undefined, callers: StackFunctions): boolean {
  return mark?.some((each) => callers.has(each)) === true;
}

/** Calls `onLoop` with the function whose `for await` reads a generator. A plain `next` does not. */
export function watchLoop<Items extends AsyncIterable<unknown>>(
  items: Items,
  onLoop: (mark: FunctionMark) => void,
): Items {
  const value = (): Items => {
    onLoop(markOfCaller(value));
    return items;
  };
  return Object.defineProperty(items, Symbol.asyncIterator, { value, configurable: true });
}

/** Whether a frame is the built-in `next`, which runs a generator. */
function isGeneratorStep(frame: Frame | undefined): boolean {
  return frame?.getFunctionName() === "next" && typeof frame.getFileName() !== "string";
}

function placeOf(frame: Frame): string {
  const start = [frame.getEnclosingLineNumber?.(), frame.getEnclosingColumnNumber?.()];
  return [frame.getFunctionName(), frame.getFileName(), ...start].join(":");
}

/** Empty where `Error` is frozen, so that `Reflect.set` has no effect. */
function framesBelow(callee: AnyFunction, countMax: number): readonly Frame[] {
  const wanted = {
    prepareStackTrace: (_error: Error, frames: Frame[]) => frames,
    stackTraceLimit: countMax,
  };
  const before = Object.keys(wanted).map((name) => [name, Reflect.get(Error, name)] as const);
  try {
    for (const [name, value] of Object.entries(wanted)) Reflect.set(Error, name, value);
    const trace: { stack?: unknown } = {};
    Error.captureStackTrace(trace, callee);
    const { stack } = trace;
    return Array.isArray(stack) ? stack : [];
  } finally {
    for (const [name, value] of before) Reflect.set(Error, name, value);
  }
}
