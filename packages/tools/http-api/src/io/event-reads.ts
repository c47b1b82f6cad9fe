import { CodedError, SUBCODE } from "@stratalog/base";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { type OffsetInHistory, parseRevision, revisionText } from "../core/positions.ts";
import { badRequest } from "../core/problem.ts";
import { recordJson, type RecordToWrite } from "../core/record-json.ts";
import type { ReadSubject } from "./cursor-reader.ts";
import { RecordPage } from "./record-page.ts";
import { cursorOf, streamRecords, wantsStream } from "./record-stream.ts";
import type { RouteCall } from "./route-call.ts";

/** A page and the batch that ends it, each as bytes and as JSON. */
const READ_BYTES = 4 * GATEWAY_LIMITS.pageBytes;
/** A stream after the revision "none" follows soon on its read, so few events have come since. */
const DELETION_SEARCH_COUNT = 50;

interface StreamStart {
  readonly start: ReadSubject["from"];
  readonly origin: string | undefined;
}

/** Answers with a page of an entity's events, or with a stream of them. */
export async function readEvents(call: RouteCall<"readEvents">): Promise<Uint8Array | undefined> {
  const { exchange, parameters } = call;
  const { after, max, direction } = parameters;
  if (after !== undefined && parameters.from !== undefined) {
    throw badRequest("pass either from or after, and not both");
  }
  const from = parameters.from === undefined ? undefined : parseRevision(parameters.from);
  const cursor = cursorOf(exchange, parameters.cursor);
  exchange.limitTime(GATEWAY_LIMITS.waitMs);
  if (wantsStream(exchange, { max, direction })) return await followEvents(call, from, cursor);
  if (after !== undefined)
    throw badRequest("after begins a stream: send Accept: text/event-stream");
  if (cursor === undefined) return await eventPage(call, from);
  throw badRequest("a cursor continues a stream; for the next page, pass its next as from");
}

async function eventPage(
  call: RouteCall<"readEvents">,
  from: OffsetInHistory | undefined,
): Promise<Uint8Array> {
  const { max = GATEWAY_LIMITS.recordCount, direction, format = "json" } = call.parameters;
  const { records, events, revision, next, origin } = await read(call, from, { max, direction });
  // The records also have those that a deletion has ended, which are the oldest.
  const live =
    direction === "backwards"
      ? records.slice(0, events.length)
      : records.slice(records.length - events.length);
  const page = new RecordPage(max);
  for (const record of live)
    if (!page.isFull) page.add(record, format, revisionAfter(record, origin));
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
  const { topic, key, format = "json" } = call.parameters;
  const { start, origin } = await streamStartOf(call, from, cursor);
  const subject = { topic, key, from: start };
  return await streamRecords(call, subject, (record) =>
    recordJson(record, format, revisionAfter(record, origin)),
  );
}

/** Where a stream of an entity begins, and the origin of its revisions. */
async function streamStartOf(
  call: RouteCall<"readEvents">,
  from: OffsetInHistory | undefined,
  cursor: string | undefined,
): Promise<StreamStart> {
  const originAt = async (place?: OffsetInHistory) => {
    // A stream reports a deletion after `place` as a record, so it must not read from there.
    const { origin } = await read(call, undefined, { max: 1, direction: "backwards" });
    checkOrigin(call.parameters.topic, place, origin);
    return origin;
  };
  const { after } = call.parameters;
  // A cursor checks its origin itself.
  if (cursor !== undefined) return { start: { cursor }, origin: await originAt() };
  if (after === "none") return await afterLastDeletion(call);
  if (after !== undefined) {
    const revision = parseRevision(after);
    return { start: { offset: revision.offset + 1n }, origin: await originAt(revision) };
  }
  return { start: from ? { offset: from.offset } : "earliest", origin: await originAt(from) };
}

/** An entity at the revision "none" may have deleted events, which its reader must not get. */
async function afterLastDeletion(call: RouteCall<"readEvents">): Promise<StreamStart> {
  const backwards = { max: DELETION_SEARCH_COUNT, direction: "backwards" } as const;
  for (let from: OffsetInHistory | undefined; ;) {
    const { records, next, origin } = await read(call, from, backwards);
    const deletion = records.find(({ valueBytes }) => valueBytes === null);
    if (deletion !== undefined) return { start: { offset: deletion.offset + 1n }, origin };
    if (next === undefined) return { start: "earliest", origin };
    from = { offset: next, origin };
  }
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
    // What is wrong with an offset of another origin would mislead.
    const { origin } = CodedError.from(error).details;
    if (typeof origin === "string") checkOrigin(topic, from, origin);
    throw exchange.interruption ?? error;
  });
  lease.resize(0);
  checkOrigin(topic, from, result.origin);
  return result;
}

function checkOrigin(
  topic: string,
  place: OffsetInHistory | undefined,
  origin: string | undefined,
): void {
  if ((place?.origin ?? origin) === origin) return;
  throw new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `the revision belongs to another topic or cluster, or is from before ${topic} was restored ` +
      "or created again: read without from",
    { details: { topic, subcode: SUBCODE.otherOrigin } },
  );
}

function revisionAfter(record: RecordToWrite, origin: string | undefined): string {
  return revisionText(record.valueBytes === null ? "none" : BigInt(record.position), origin);
}
