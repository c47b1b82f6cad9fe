/**
 * A mark identifies a function in V8's asynchronous stack traces, which list the functions that
 * await the current one. They cost nothing until one is taken, while `AsyncLocalStorage` slows
 * every promise of the process before Node 24.
 */
export type FunctionMark = string;

type AnyFunction = (...args: never[]) => unknown;

/** The position of a frame's function, which not every runtime tells. */
type Frame = NodeJS.CallSite & {
  getEnclosingLineNumber?(): number | null;
  getEnclosingColumnNumber?(): number | null;
};

const FRAMES_MAX = 200;
let markedCount = 0;

/** Gives a closure a name that no other has, because all closures of one function look alike. */
export function markClosure(closure: AnyFunction): FunctionMark {
  const value = `stratalogHandler${++markedCount}`;
  Object.defineProperty(closure, "name", { value });
  return value;
}

/** The function that has called `callee`, which must be running. */
export function markOfCaller(callee: AnyFunction): FunctionMark {
  const [caller] = framesBelow(callee, 1);
  return caller === undefined ? "" : placeOf(caller);
}

/** The functions that await the caller, directly or through others. Call it after an `await`. */
export function awaitingMarks(): ReadonlySet<FunctionMark> {
  const frames = framesBelow(awaitingMarks, FRAMES_MAX);
  return new Set(frames.flatMap((frame) => [frame.getFunctionName() ?? "?", placeOf(frame)]));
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

function placeOf(frame: Frame): FunctionMark {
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
