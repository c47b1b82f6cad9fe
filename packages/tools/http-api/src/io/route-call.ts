import { CodedError } from "@stratalog/base";
import { PartialBatchError, type SendResult } from "@stratalog/client";
import type { AnswerBody, ProblemBody } from "../core/answers.ts";
import { type BatchLine, parseBatch } from "../core/batch-lines.ts";
import type { BATCH_LINES } from "../core/inputs.ts";
import { badRequest, withProblem } from "../core/problem.ts";
import {
  type HeaderToSend,
  messageIdOf,
  RECORD_HEADER_PREFIX,
  recordHeadersOf,
} from "../core/request-headers.ts";
import type { ParametersOf, RouteName } from "../core/routes.ts";
import { type Exchange, holdBody } from "./exchange.ts";
import type { MemoryLease } from "./memory-budget.ts";
import type { TokenClient } from "./token-client.ts";

/** The header that makes a tombstone an erasure mark. */
const ERASE_HEADER = "stratalog.erase";
/** What the objects of a batch's line and of a record's header take, however short they are. */
const LINE_BYTES = 2_048;
const HEADER_BYTES = 512;

/** What the handler of a route gets. */
export interface RouteCall<Name extends RouteName = RouteName> {
  readonly parameters: ParametersOf<Name>;
  readonly client: TokenClient;
  readonly exchange: Exchange;
  readonly lease: MemoryLease;
}

/** Resolves with the answer's JSON, or with undefined after it has answered with a stream. */
export type RouteHandler<Name extends RouteName> = (
  call: RouteCall<Name>,
) => Promise<string | Uint8Array | undefined>;

/** A write of one record, whose value is the body. The caller must send it at once. */
export async function readValue({ exchange, lease }: RouteCall): Promise<{
  readonly value: Uint8Array;
  readonly headers: readonly HeaderToSend[];
  readonly id?: string;
}> {
  const { id, headers } = sharedFieldsOf(exchange);
  const value = await exchange.readBody(lease);
  lease.add(headers.length * HEADER_BYTES);
  exchange.beginWrite(id === undefined ? "write" : "writeWithIds");
  // The SDK warns of an id that is undefined, because a program may have lost it.
  return id === undefined ? { value, headers } : { value, headers, id };
}

/** A write of a batch. The caller must send it at once. */
export async function readLines<Kind extends keyof typeof BATCH_LINES>(
  kind: Kind,
  { exchange, lease, parameters }: RouteCall,
): Promise<{ readonly id: string | undefined; readonly lines: readonly BatchLine<Kind>[] }> {
  const { id, headers } = sharedFieldsOf(exchange);
  const body = await exchange.readBody(lease);
  const headerCountMax = Math.floor(lease.budgetBytes / HEADER_BYTES);
  // Short Buffers come from a pool, whereas a TextEncoder allocates for each value.
  const encode = (text: string): Uint8Array => Buffer.from(text);
  const lines = parseBatch(kind, body, headers, { headerCountMax, encode });
  // Each line gets a copy of the request's headers, which can be far more than the body.
  const sharedBytes = headers.reduce(
    (sum, { key, value }) => sum + RECORD_HEADER_PREFIX.length + key.length + (value?.length ?? 0),
    0,
  );
  if (sharedBytes > 0) holdBody(lease, body.length + lines.length * sharedBytes);
  // Each line also gets the entity's key, or an id that is made of the request's.
  const copiedBytes = Buffer.byteLength(("key" in parameters ? parameters.key : id) ?? "");
  for (const line of lines) {
    refuseErasure(line.headers);
    lease.add(LINE_BYTES + copiedBytes + line.headers.length * HEADER_BYTES);
  }
  const hasIds = id !== undefined || lines.every((line) => "id" in line);
  exchange.beginWrite(hasIds ? "writeWithIds" : "write");
  return { id, lines };
}

/** A write that has no body. The caller must send it at once. */
export async function readChange({ exchange, lease }: RouteCall): Promise<{
  readonly headers: readonly HeaderToSend[];
  readonly id?: string;
}> {
  const sizeBytes = exchange.isChunked
    ? (await exchange.readBody(lease)).length
    : Number(exchange.request.headers["content-length"] ?? 0);
  // Ignoring a body could drop the condition that a caller has put there.
  if (sizeBytes > 0) {
    throw badRequest("this route takes no body: put its parameters into the query");
  }
  const { id, headers } = sharedFieldsOf(exchange);
  exchange.beginWrite(id === undefined ? "write" : "writeWithIds");
  return id === undefined ? { headers } : { headers, id };
}

/** The records of a batch are stored one by one, so each needs an id of its own. */
export function lineIdOf(requestId: string | undefined, index: number): { readonly id?: string } {
  return requestId === undefined ? {} : { id: `${requestId}/${index}` };
}

/** Where a record was stored. */
export function storedOf(result: SendResult): AnswerBody<"Stored"> {
  const { topic, partition, offset, origin, duplicate = false } = result;
  return { topic, partition, offset: String(offset), origin, duplicate };
}

/** The answer to a batch. If the batch has failed in part, the error lists each outcome. */
export async function batchAnswer(
  sending: Promise<readonly SendResult[]>,
  resultOf: (result: SendResult) => AnswerBody<"Stored">,
): Promise<string> {
  try {
    return JSON.stringify({ results: (await sending).map(resultOf) });
  } catch (error) {
    if (!(error instanceof PartialBatchError)) throw error;
    const outcomes: ProblemBody["outcomes"] = error.outcomes.map((outcome) => {
      const { status } = outcome;
      if (status === "stored") return { status, result: resultOf(outcome.result) };
      return { status, error: briefErrorOf(outcome.error) };
    });
    throw withProblem(error, { outcomes });
  }
}

/** An error inside an answer. */
export function briefErrorOf(error: unknown): { code: string; message: string } {
  const { code, message } = CodedError.from(error);
  return { code, message };
}

function sharedFieldsOf({ request }: Exchange): {
  readonly id: string | undefined;
  readonly headers: readonly HeaderToSend[];
} {
  const id = messageIdOf(request.headers["idempotency-key"]);
  const headers = recordHeadersOf(request.rawHeaders);
  refuseErasure(headers);
  return { id, headers };
}

/** Brokers refuse a whole batch for one such record, and callers with one token share batches. */
function refuseErasure(headers: readonly HeaderToSend[]): void {
  if (!headers.some(({ key }) => key === ERASE_HEADER)) return;
  throw badRequest(
    `the header ${ERASE_HEADER} is reserved: erase with the SDK or the command line`,
  );
}
