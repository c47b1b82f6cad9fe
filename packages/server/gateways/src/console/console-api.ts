import { setImmediate as nextTurn } from "node:timers/promises";
import { isUint8Array } from "node:util/types";
import {
  type ByteBudget,
  callLeader,
  CodedError,
  decodeJson,
  type Shape,
  type Shaped,
  shape,
} from "@stratalog/base";
import { type FetchResponse, invalidRequest } from "@stratalog/protocol";
import type { CallTarget } from "./call-target.ts";
import { type ConsoleMethod, consoleMethod } from "./console-methods.ts";
import { joinEnvelope } from "./envelope.ts";

/** Calls in one request. */
export const CONSOLE_CALLS_MAX = 100;
/** The time and memory of parsing grow with the values of a body more than with its bytes. */
const JSON_VALUES_MAX = 250_000;
const READ_BYTES_MAX = 1024 * 1024;
const TIMEOUT_MS = 10_000;
/** The flag that keeps records out of a method's response. */
const WITHOUT_RECORDS = new Map([
  ["peekJobs", "withoutRecords"],
  ["getJob", "withoutRecord"],
  ["listSchedules", "withoutJobs"],
]);

/** The method's codec checks a request. */
const unchecked: Shape<unknown> = { read: (value) => value ?? {} };
const CALL = shape.object({
  method: shape.text,
  request: unchecked,
  broker: shape.optional(shape.integer(1, 65_535)),
  timeoutMs: shape.optional(shape.integer(1, TIMEOUT_MS)),
});
const CALLS = shape.object({
  calls: shape.list(CALL),
  inOrder: shape.optional(shape.flag),
});
const LOG_IN = shape.object({ method: shape.text, request: unchecked });
const READ = shape.object({
  topic: shape.text,
  partition: shape.integer(0, 2 ** 31 - 1),
  offset: shape.integer(0),
  maxBytes: shape.integer(1, READ_BYTES_MAX),
});

type Failure = { readonly error: Pick<CodedError, "code" | "message" | "details"> };
type Call = Shaped<typeof CALL>;
type Outcome = { readonly json: string; readonly isFailure: boolean };

interface ConsoleApiOptions {
  readonly target: CallTarget;
  readonly isReadOnly: boolean;
  /** Shared by all requests. */
  readonly memory: ByteBudget;
}

/** Answers one admitted request of the pages, from body to body. */
export class ConsoleApi {
  readonly #target: CallTarget;
  readonly #isReadOnly: boolean;
  readonly #memory: ByteBudget;
  #heldBytes = 0;

  constructor(options: ConsoleApiOptions) {
    this.#memory = options.memory;
    this.#target = options.target;
    this.#isReadOnly = options.isReadOnly;
  }

  /**
   * Makes calls of the contract and answers with the outcome of each. With `inOrder` they run one
   * by one up to the first failure, even if the page closes meanwhile: a redrive relies on that to
   * end its transaction, which would hold up the topic's readers.
   */
  async calls(body: Uint8Array): Promise<string> {
    const { calls, inOrder } = decoded(body, CALLS);
    if (calls.length > CONSOLE_CALLS_MAX) {
      throw invalidRequest(`a request may have at most ${CONSOLE_CALLS_MAX} calls`);
    }
    if (calls.some(decodesRecords)) {
      throw invalidRequest("records are read from api/v1/batches");
    }
    try {
      const outcomes = await this.#run(calls, inOrder === true);
      return `{"outcomes":[${outcomes.map(({ json }) => json).join(",")}],"readOnly":${this.#isReadOnly}}`;
    } finally {
      this.#memory.release(this.#heldBytes);
    }
  }

  /** Reads one partition: a line with its offsets, then the batches as they are stored. */
  async batches(body: Uint8Array): Promise<Buffer> {
    const request = { ...decoded(body, READ), wholeBatches: true };
    // The method's codec has decoded the response.
    const response = (await this.#call({ method: "fetch", request })) as FetchResponse;
    const { batches, nextOffset, highWatermark, logStartOffset } = response;
    return joinEnvelope({ nextOffset, highWatermark, logStartOffset }, batches);
  }

  /** Makes one step of a login by password, at this broker. */
  async logIn(body: Uint8Array): Promise<string> {
    const step = decoded(body, LOG_IN);
    const method = consoleMethod(step.method);
    if (method.effect !== "log-in")
      throw invalidRequest(`${method.name} is not an authentication step`);
    const call = { method, request: encoded(method, step.request), timeoutMs: TIMEOUT_MS };
    return JSON.stringify(await this.#target(undefined, call));
  }

  /** Starts one call a turn, so that heartbeats pass between large answers. */
  async #run(calls: readonly Call[], inOrder: boolean): Promise<readonly Outcome[]> {
    const outcomes: Promise<Outcome>[] = [];
    for (const call of calls) {
      if (outcomes.length > 0) await nextTurn();
      const outcome = this.#settle(call);
      outcomes.push(outcome);
      if (inOrder && (await outcome).isFailure) break;
    }
    return await Promise.all(outcomes);
  }

  /** Only reads give way when memory is short: a change must be finished and reported. */
  async #settle(call: Call): Promise<Outcome> {
    try {
      const isRead = consoleMethod(call.method).effect === "read";
      if (isRead) demandRoom(this.#memory);
      const response = await this.#call(call);
      if (isRead) demandRoom(this.#memory);
      const json = JSON.stringify({
        response: WITH_BYTES.has(call.method) ? withBase64(response) : response,
      });
      this.#memory.take(json.length);
      this.#heldBytes += json.length;
      return { json, isFailure: false };
    } catch (error) {
      return { json: JSON.stringify(failureAsJson(error)), isFailure: true };
    }
  }

  async #call(call: Call): Promise<unknown> {
    const { broker, timeoutMs = TIMEOUT_MS } = call;
    const method = consoleMethod(call.method);
    if (method.effect === "log-in")
      throw invalidRequest("authentication requests go to api/v1/log-in");
    if (this.#isReadOnly && method.effect === "change") {
      throw invalidRequest("this console is read-only");
    }
    const request = encoded(method, call.request);
    return await callLeader(broker, (at) => this.#target(at, { method, request, timeoutMs }));
  }
}

/** Decoding is left to the browser, and bytes would grow fourfold as JSON. */
function decodesRecords({ method, request }: Call): boolean {
  const flag = WITHOUT_RECORDS.get(method);
  if (flag !== undefined) return Reflect.get(Object(request), flag) !== true;
  return method === "fetch";
}

/** An error as the pages read it. */
export function failureAsJson(error: unknown): Failure {
  const { code, message, details } = CodedError.from(error);
  return { error: { code, message, details } };
}

/** Throws THROTTLED while the pages hold all of their memory. */
export function demandRoom(memory: ByteBudget): void {
  if (memory.isExhausted) throw new CodedError("THROTTLED", "the console is busy; try again");
}

/** Each inner value follows one of three marks. Those in strings count too; base64 has none. */
function checkValueCount(body: Uint8Array): void {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  let count = 0;
  for (const mark of Buffer.from("{[,")) {
    for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) {
      if (++count > JSON_VALUES_MAX)
        throw invalidRequest(`a request may have at most ${JSON_VALUES_MAX} values`);
    }
  }
}

function decoded<T>(body: Uint8Array, of: Shape<T>): T {
  checkValueCount(body);
  const decoding = decodeJson(body, of);
  if (decoding.ok) return decoding.value;
  throw invalidRequest(`the request is malformed: ${decoding.reason}`);
}

/** The methods whose responses have bytes, which JSON would write as lists of numbers. */
const WITH_BYTES = new Set(["read", "list", "describeQueue", "getJobResult", "listJobResults"]);

function withBase64(value: unknown): unknown {
  if (isUint8Array(value)) return Buffer.from(value).toString("base64");
  if (Array.isArray(value)) return value.map(withBase64);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withBase64(each)]));
}

/** The encoder takes any object with a `length` for bytes, and allocates that many. */
function statesLength(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return (!Array.isArray(value) && "length" in value) || Object.values(value).some(statesLength);
}

function encoded({ name, codec }: ConsoleMethod, request: unknown): Buffer {
  try {
    if (statesLength(request)) throw new Error("bytes must be given as base64");
    return codec.requestSerialize(request);
  } catch (error) {
    throw invalidRequest(`the request of ${name} is malformed: ${CodedError.from(error).message}`);
  }
}
