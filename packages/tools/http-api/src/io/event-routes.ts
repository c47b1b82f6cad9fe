import { CodedError, present, SUBCODE } from "@stratalog/base";
import type { AppendOptions, AppendResult } from "@stratalog/client";
import type { AnswerBody } from "../core/answers.ts";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { type OffsetInHistory, parseRevision, revisionText } from "../core/positions.ts";
import { badRequest } from "../core/problem.ts";
import {
  isJsonValue,
  recordJson,
  type RecordToWrite,
  type ValueFormat,
} from "../core/record-json.ts";
import { RecordPage } from "./record-page.ts";
import { cursorOf, streamRecords, wantsStream } from "./record-stream.ts";
import { readLines, readValue, type RouteCall } from "./route-call.ts";

/** A page and the batch that ends it, each as bytes and as JSON. */
const READ_BYTES = 4 * GATEWAY_LIMITS.pageBytes;

const IMPOSSIBLE_REVISION = BigInt(Number.MAX_SAFE_INTEGER);

/** Appends the body to an entity as one event. */
export async function appendEvent(call: RouteCall<"appendEvent">): Promise<string> {
  const { value, ...options } = await readValue(call);
  return await append(call, [value], options);
}

/** Appends each line of the body to an entity, all or none. */
export async function appendEvents(call: RouteCall<"appendEvents">): Promise<string> {
  const { id, lines } = await readLines("event", call);
  const headersOf = new Map(lines.map((line) => [present(line.value, "an event"), line.headers]));
  const headers = (event: Uint8Array) => present(headersOf.get(event), "the event's headers");
  return await append(call, [...headersOf.keys()], { headers, ...(id && { id }) });
}

/** Answers with a page of an entity's events, or with a stream of them. */
export async function readEvents(call: RouteCall<"readEvents">): Promise<string | undefined> {
  const { exchange, parameters } = call;
  const { max, direction } = parameters;
  const from = parameters.from === undefined ? undefined : parseRevision(parameters.from);
  const cursor = cursorOf(exchange, parameters.cursor);
  exchange.limitTime(GATEWAY_LIMITS.waitMs);
  if (wantsStream(exchange, { max, direction })) return await followEvents(call, from, cursor);
  if (cursor === undefined) return await eventPage(call, from);
  throw badRequest("a cursor continues a stream; for the next page, pass its next as from");
}

async function append(
  { client, parameters }: RouteCall<"appendEvent"> | RouteCall<"appendEvents">,
  events: readonly Uint8Array[],
  options: AppendOptions<Uint8Array>,
): Promise<string> {
  const { topic, key, expected = "any", raw } = parameters;
  if (raw !== "true") refuseUnlessJson(events);
  const stream = client.stream(topic);
  const result = await stream.append(key, events, { ...options, ...conditionOf(expected) });
  if (result.duplicate && expected === "any") {
    // Brokers notice that another entity has the id only in an append with a condition. One that
    // can never hold stores nothing. A token that may not read gets no answer to this question.
    await stream
      .append(key, events, { ...options, expected: IMPOSSIBLE_REVISION })
      .catch((error: unknown) => {
        if (CodedError.from(error).code === "MESSAGE_ID_CONFLICT") throw error;
      });
  }
  const { partition, offset, origin, duplicate } = result as Required<AppendResult>;
  const revision = revisionText(result.revision, origin);
  const answer = { revision, duplicate, topic, partition, offset: String(offset), origin };
  return JSON.stringify(answer satisfies AnswerBody<"Appended">);
}

/** An event stays for ever, so one slip in a shell's quotes would make its entity unreadable. */
function refuseUnlessJson(events: readonly Uint8Array[]): void {
  const at = events.findIndex((event) => !isJsonValue(event));
  if (at === -1) return;
  throw badRequest(
    `${events.length === 1 ? "the event" : `event ${at + 1}`} is not JSON, and would make the ` +
      "entity unreadable for clients that expect JSON; raw=true stores it as it is",
  );
}

function conditionOf(expected: string): AppendOptions<Uint8Array> {
  if (expected === "none" || expected === "some" || expected === "any") return { expected };
  const { offset, origin } = parseRevision(expected);
  return { expected: offset, expectedOrigin: origin };
}

async function eventPage(
  call: RouteCall<"readEvents">,
  from: OffsetInHistory | undefined,
): Promise<string> {
  const { max = GATEWAY_LIMITS.recordCount, direction, format } = call.parameters;
  const { records, events, revision, next, origin } = await read(call, from, { max, direction });
  // The records also have those that a deletion has ended, which are the oldest.
  const live =
    direction === "backwards"
      ? records.slice(0, events.length)
      : records.slice(records.length - events.length);
  const page = new RecordPage(max);
  for (const record of live) if (!page.isFull) page.add(eventJson(record, origin, format));
  const rest = live[page.count]?.offset ?? next;
  const fields = {
    revision: revisionText(revision, origin),
    next: rest === undefined ? undefined : revisionText(rest, origin),
  };
  return page.finish(fields, call.lease);
}

async function followEvents(
  call: RouteCall<"readEvents">,
  from: OffsetInHistory | undefined,
  cursor: string | undefined,
): Promise<undefined> {
  const { topic, key, format } = call.parameters;
  // A cursor checks its origin itself.
  const { origin } = await read(call, cursor === undefined ? from : undefined, { max: 1 });
  const start = cursor === undefined ? from && { offset: from.offset } : { cursor };
  const subject = { topic, key, from: start ?? "earliest" } as const;
  return await streamRecords(call, subject, (record) => eventJson(record, origin, format));
}

async function read(
  { client, exchange, lease, parameters }: RouteCall<"readEvents">,
  from: OffsetInHistory | undefined,
  options: { readonly max: number; readonly direction?: "forwards" | "backwards" | undefined },
) {
  const { topic, key } = parameters;
  const limits = { pageBytes: GATEWAY_LIMITS.pageBytes, signal: exchange.signal };
  await lease.awaitRoom(READ_BYTES);
  const reading = client.stream(topic).read(key, { ...options, ...limits, from: from?.offset });
  const result = await reading.catch((error: unknown) => {
    throw exchange.interruption ?? error;
  });
  lease.resize(0);
  if ((from?.origin ?? result.origin) === result.origin) return result;
  throw new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `the revision belongs to another topic or cluster, or is from before ${topic} was restored ` +
      "or created again: read without from",
    { details: { topic, subcode: SUBCODE.otherOrigin } },
  );
}

function eventJson(
  record: RecordToWrite,
  origin: string | undefined,
  format: ValueFormat = "json",
) {
  const revision = record.valueBytes === null ? "none" : record.offset;
  return recordJson(record, format, revisionText(revision, origin));
}
