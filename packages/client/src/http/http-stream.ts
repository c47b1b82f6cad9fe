import { CodedError, SUBCODE } from "@stratalog/base";
import {
  aText,
  checkedLater,
  oneOf,
  type OptionKind,
  textMatching,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { callRules, WITH_SIGNAL } from "./core/call-rules.ts";
import { pathSegment } from "./core/path-segment.ts";
import { eventLine } from "./core/batch-line.ts";
import { HttpRecord, type RecordAnswer, withOffset } from "./core/http-record.ts";
import { cursorIn, FOLLOW_RULES, TEXT_KEY } from "./read-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import type {
  HttpEventStream,
  HttpAppendOptions,
  HttpAppendResult,
  HttpFollowItem,
  HttpReadOptions,
} from "./http-types.ts";
import { followRoute, followTopic } from "./open-reader.ts";

const PAGE_RECORDS = 1_000;
const REVISION: OptionKind = {
  allowed: "a revision, or an offset as a bigint",
  accepts: (value) => typeof value === "string" || typeof value === "bigint",
};
const STREAM_OPTIONS = callRules("stream", { topic: { kind: aText } });
const READ_OPTIONS = callRules("read", {
  direction: { kind: oneOf("forwards", "backwards") },
  from: { kind: REVISION },
  max: { kind: wholeNumberFrom(1) },
  ...WITH_SIGNAL,
});
const DELETE_OPTIONS = callRules("delete", {
  expected: { kind: REVISION, restricts: true },
  // It travels in a header, which would lose the spaces at its ends.
  id: { kind: textMatching(/^(?! )[ -~]+(?<! )$/, "printable ASCII, without spaces at its ends") },
  ...WITH_SIGNAL,
});
const APPEND_OPTIONS = callRules("append", {
  ...DELETE_OPTIONS.rules,
  headers: { kind: checkedLater("headers") },
});
const CURSOR: OptionKind = {
  allowed: "{ cursor } with a cursor; to begin after a revision, use after",
  accepts: (from) => FOLLOW_RULES.from.kind.accepts(from) && cursorIn(from as never) !== undefined,
};
const FOLLOW_OPTIONS = callRules("follow", FOLLOW_RULES);
const FOLLOW_ENTITY_OPTIONS = callRules("followEntity", {
  after: { kind: REVISION },
  from: { kind: CURSOR },
  ...WITH_SIGNAL,
});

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
  const { topic } = takeOptions(STREAM_OPTIONS, streamOptions);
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
    async read(key, given) {
      checkKey("read", key);
      const options = takeOptions(READ_OPTIONS, given);
      const { revision, next, ...page } = await readPages(gateway, path, key, options);
      const records = page.records.map((answer) => new HttpRecord(topic, answer));
      return { events: records.map((record) => record.json<Event>()), records, revision, next };
    },
    async append(key, events, given) {
      checkKey("append", key);
      const options = takeOptions(APPEND_OPTIONS, given);
      if (!Array.isArray(events)) throw refusal("append: pass a list of events");
      const lines = Array.from(events, (event) => eventLine(event, options.headers));
      return await write("batch", key, lines, options);
    },
    async delete(key, options = {}) {
      checkKey("delete", key);
      return await write("delete", key, [], takeOptions(DELETE_OPTIONS, options));
    },
    follow(given) {
      const options = takeOptions(FOLLOW_OPTIONS, given);
      return followTopic(gateway, { ...options, topic }, followItem<Event>);
    },
    followEntity(key, options = {}) {
      checkKey("followEntity", key);
      const { after = "none", from, signal } = takeOptions(FOLLOW_ENTITY_OPTIONS, options);
      const subject = { topic, path, key, start: from ?? { after }, signal };
      return followRoute(gateway, subject, followItem<Event>);
    },
  };
}

function checkKey(call: string, key: unknown): void {
  if (!TEXT_KEY.accepts(key)) throw refusal(`${call}: key must be ${TEXT_KEY.allowed}`);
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
  for (let { from } = options; ;) {
    const count = Math.min(max - records.length, PAGE_RECORDS);
    const query = { key, from, direction, max: count, format: "text" };
    const page = await gateway
      .call<EventPage>({ path, query, signal }, "revision")
      .catch((error: unknown) => {
        const isDeleted = CodedError.from(error).details["subcode"] === SUBCODE.entityDeleted;
        if (!isDeleted || options.from !== undefined) throw error;
      });
    // The caller has none of the earlier pages yet, so the read can begin again.
    if (page === undefined) return await readPages(gateway, path, key, options);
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
