import { CodedError } from "@stratalog/base";
import {
  aText,
  checkedLater,
  type OptionKind,
  oneOf,
  signal as aSignal,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import { eventLine } from "./core/batch-line.ts";
import { HttpRecord, type RecordAnswer, withOffset } from "./core/http-record.ts";
import { cursorIn, FOLLOW_OPTIONS, TEXT_KEY } from "./read-options.ts";
import { checkStrictly, pathSegment, textMatching } from "./core/strict-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import type {
  HttpEventStream,
  HttpAppendOptions,
  HttpAppendResult,
  HttpFollowItem,
  HttpReadOptions,
} from "./http-types.ts";
import { followRoute, followTopic, warnOfAbsentKey } from "./open-reader.ts";

const PAGE_RECORDS = 1_000;
const REVISION: OptionKind = {
  allowed: "a revision, or an offset as a bigint",
  accepts: (value) => typeof value === "string" || typeof value === "bigint",
};
const READ_OPTIONS = {
  direction: oneOf("forwards", "backwards"),
  from: REVISION,
  max: wholeNumberFrom(1),
  signal: aSignal,
};
const DELETE_OPTIONS = {
  expected: REVISION,
  // It travels in a header, which would lose the spaces at its ends.
  id: textMatching(/^(?! )[ -~]+(?<! )$/, "printable ASCII, without spaces at its ends"),
  signal: aSignal,
};
const APPEND_OPTIONS = { ...DELETE_OPTIONS, headers: checkedLater("headers") };
const CURSOR: OptionKind = {
  allowed: "{ cursor } with a cursor; to begin after a revision, use after",
  accepts: (from) => FOLLOW_OPTIONS.from.accepts(from) && cursorIn(from as never) !== undefined,
};
const FOLLOW_ENTITY_OPTIONS = { after: REVISION, from: CURSOR, signal: aSignal };

interface EventPage {
  readonly records: readonly RecordAnswer[];
  readonly revision: string;
  readonly next?: string;
}

/** The entities of a topic, through a gateway. */
export function httpStream<Event>(
  gateway: GatewayConnection,
  streamOptions: { readonly topic: string },
): HttpEventStream<Event> {
  checkStrictly("stream", streamOptions, { topic: aText });
  const { topic } = streamOptions;
  const path = `/topics/${pathSegment("topic", topic)}/events`;

  async function write(
    route: "batch" | "delete",
    key: string,
    lines: readonly string[],
    { expected, id, signal }: HttpAppendOptions,
  ): Promise<HttpAppendResult> {
    const request = {
      path: `${path}/${route}`,
      query: { key, expected },
      headers: id === undefined ? {} : { "idempotency-key": id },
      write: { lines, hasIds: id !== undefined, isBatch: false },
      signal,
    };
    return withOffset(await gateway.call<{ revision: string }>(request, "revision"));
  }

  return {
    async read(key, options = {}) {
      checkKey("read", key);
      checkStrictly("read", options, READ_OPTIONS);
      const { revision, next, ...page } = await readPages(gateway, path, key, options);
      const records = page.records.map((answer) => new HttpRecord(topic, answer));
      return { events: records.map((record) => record.json<Event>()), records, revision, next };
    },
    async append(key, events, options = {}) {
      checkWrite("append", key, options, APPEND_OPTIONS);
      if (!Array.isArray(events)) throw refusal("append: pass a list of events");
      const lines = Array.from(events, (event) => eventLine(event, options.headers));
      return await write("batch", key, lines, options);
    },
    async delete(key, options = {}) {
      checkWrite("delete", key, options, DELETE_OPTIONS);
      return await write("delete", key, [], options);
    },
    follow(options = {}) {
      checkStrictly("follow", options, FOLLOW_OPTIONS);
      warnOfAbsentKey("follow", options);
      return followTopic(gateway, { ...options, topic }, followItem<Event>);
    },
    followEntity(key, options = {}) {
      checkKey("followEntity", key);
      checkStrictly("followEntity", options, FOLLOW_ENTITY_OPTIONS);
      const { after = "none", from, signal } = options;
      const subject = { topic, path, key, start: from ?? { after }, signal };
      return followRoute(gateway, subject, followItem<Event>);
    },
  };
}

/** `checkStrictly` alone would take an undefined key for an option that was left out. */
function checkKey(call: string, key: unknown): void {
  checkStrictly(call, { key: key ?? null }, { key: TEXT_KEY });
}

function checkWrite(
  call: "append" | "delete",
  key: unknown,
  options: HttpAppendOptions,
  kinds: Readonly<Record<string, OptionKind>>,
): void {
  checkKey(call, key);
  checkStrictly(call, options, kinds);
  if ("expected" in options && options.expected === undefined) {
    throw refusal(`${call}: expected is undefined; write "any" to ${call} without a check`);
  }
}

/** Reads up to the revision of the first page, so that the events and the revision fit together. */
async function readPages(
  gateway: GatewayConnection,
  path: string,
  key: string,
  options: HttpReadOptions,
): Promise<EventPage> {
  const { direction, max = Infinity, signal } = options;
  const records: RecordAnswer[] = [];
  let revision: string | undefined;
  for (let { from } = options; ; ) {
    const count = Math.min(max - records.length, PAGE_RECORDS);
    const query = { key, from, direction, max: count, format: "text" };
    const page = await gateway.call<EventPage>({ path, query, signal }, "revision");
    revision ??= page.revision;
    if (revision === "none") return { records, revision };
    for (const record of page.records) {
      records.push(record);
      if (direction !== "backwards" && record.revision === revision) return { records, revision };
    }
    from = page.next;
    if (from === undefined) {
      // The event of that revision has not come, because the entity was deleted meanwhile.
      const wasDeleted = direction !== "backwards" && page.revision !== revision;
      return wasDeleted ? await readPages(gateway, path, key, options) : { records, revision };
    }
    if (records.length >= max) return { records, revision, next: from };
  }
}

function followItem<Event>(record: HttpRecord | undefined): HttpFollowItem<Event> | undefined {
  if (record === undefined) return { kind: "caughtUp" };
  const key = record.keyText();
  // A record without a key belongs to no entity.
  if (key === null) return undefined;
  if (record.text() === null) return { kind: "deleted", key, record };
  return { kind: "event", key, event: record.json<Event>(), record };
}

function refusal(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
