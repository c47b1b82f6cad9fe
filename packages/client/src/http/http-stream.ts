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
import { checkStrictly, pathSegment, textMatching } from "./core/strict-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import type { HttpEventStream, HttpFollowItem, HttpReadOptions } from "./http-types.ts";
import { FOLLOW_OPTIONS, readTopic, TEXT_KEY } from "./http-topic-reader.ts";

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
const APPEND_OPTIONS = {
  expected: REVISION,
  // It travels in a header, which would lose the spaces at its ends.
  id: textMatching(/^(?! )[ -~]+(?<! )$/, "printable ASCII, without spaces at its ends"),
  headers: checkedLater("headers"),
  signal: aSignal,
};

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
  return {
    async read(key, options = {}) {
      checkStrictly("read", { key }, { key: TEXT_KEY });
      checkStrictly("read", options, READ_OPTIONS);
      const { revision, next, ...page } = await readPages(gateway, path, key, options);
      const records = page.records.map((answer) => new HttpRecord(topic, answer));
      return { events: records.map((record) => record.json<Event>()), records, revision, next };
    },
    async append(key, events, options = {}) {
      checkStrictly("append", { key }, { key: TEXT_KEY });
      checkStrictly("append", options, APPEND_OPTIONS);
      const { expected, id, headers, signal } = options;
      if ("expected" in options && expected === undefined) {
        throw refusal('expected is undefined; write "any" to append without a check');
      }
      if (!Array.isArray(events)) throw refusal("pass a list of events");
      const lines = Array.from(events, (event) => eventLine(event, headers));
      const request = {
        path: `${path}/batch`,
        query: { key, expected },
        headers: id === undefined ? {} : { "idempotency-key": id },
        write: { lines, hasIds: id !== undefined, isBatch: false },
        signal,
      };
      return withOffset(await gateway.call<{ revision: string }>(request, "revision"));
    },
    follow(options = {}) {
      checkStrictly("follow", options, FOLLOW_OPTIONS);
      return readTopic(gateway, { ...options, topic, follow: true }, followItem<Event>);
    },
  };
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

function refusal(problem: string): CodedError {
  return new CodedError("INVALID_REQUEST", `append: ${problem}`);
}
