import type { RecordContent } from "@stratalog/client";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { badRequest } from "../core/problem.ts";
import { recordJson, type RecordToWrite } from "../core/record-json.ts";
import { RecordPage } from "./record-page.ts";
import { type ReadSubject, CursorReader } from "./cursor-reader.ts";
import { cursorOf, streamRecords, wantsStream } from "./record-stream.ts";
import {
  batchAnswer,
  lineIdOf,
  readLines,
  readValue,
  type RouteCall,
  storedOf,
} from "./route-call.ts";

/** After the first new record, a page waits this long for those that were written with it. */
const GATHER_MS = 5;

/** Sends the body as one record. */
export async function sendRecord(call: RouteCall<"sendRecord">): Promise<string> {
  const { topic, key = null, partition } = call.parameters;
  const content = await readValue(call);
  const record = { topic, key, ...content, ...(partition !== undefined && { partition }) };
  return JSON.stringify(storedOf(await call.client.producer.send(record)));
}

/** Sends each line of the body as a record. */
export async function sendRecords(call: RouteCall<"sendRecords">): Promise<string> {
  const { id, lines } = await readLines("record", call);
  // The parser leaves out the fields that a line lacks, so none of them is undefined.
  const records = (
    id === undefined ? lines : lines.map((line, index) => ({ ...lineIdOf(id, index), ...line }))
  ) as readonly RecordContent[];
  const { topic } = call.parameters;
  return await batchAnswer(call.client.producer.sendBatch({ topic, records }), storedOf);
}

/** Answers with a page of a topic's records, or with a stream of them. */
export async function readRecords(call: RouteCall<"readRecords">): Promise<Uint8Array | undefined> {
  const { exchange, lease, parameters } = call;
  const { topic, key, to, max, waitMs, format = "json" } = parameters;
  const subject = { topic, key, from: startOf(call), to: endOf(to) };
  exchange.limitTime(GATEWAY_LIMITS.waitMs);
  if (wantsStream(exchange, { to, max, waitMs })) {
    const jsonOf = (record: RecordToWrite): string => recordJson(record, format);
    return await streamRecords(call, { ...subject, follows: true }, jsonOf);
  }
  if (to !== undefined && waitMs)
    throw badRequest("a read that ends at `to` cannot wait: leave waitMs out");

  const reader = new CursorReader(call, { ...subject, follows: Boolean(waitMs) });
  const page = new RecordPage(max);
  const take = (record: RecordToWrite): boolean => {
    page.add(record, format);
    return !page.isFull;
  };
  let isAtEnd = await reader.readPage(take, max);
  if (isAtEnd && page.count === 0 && waitMs) {
    exchange.limitTime(waitMs);
    await reader.readNew((record) => {
      if (page.count === 0) exchange.limitTime(GATHER_MS);
      return take(record);
    });
    // The time for gathering may have ended in the middle of a burst.
    isAtEnd = page.count === 0;
  }
  return page.finish({ cursor: reader.cursor, hasMore: !isAtEnd }, lease);
}

/** A cursor begins with a letter. The SDK checks either form. */
function endOf(to: string | undefined): ReadSubject["to"] {
  if (to === undefined) return undefined;
  return /^\d/.test(to) ? { timestamp: to } : { cursor: to };
}

function startOf({ exchange, parameters }: RouteCall<"readRecords">): ReadSubject["from"] {
  const { from = "earliest" } = parameters;
  const cursor = cursorOf(exchange, parameters.cursor);
  if (cursor !== undefined) return { cursor };
  return from === "earliest" || from === "latest" ? from : { timestamp: new Date(from) };
}
