import type { HttpRecord } from "./core/http-record.ts";
import { startQueryOf } from "./read-options.ts";
import { pathSegment } from "./core/strict-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import { type FollowSubject, HttpTopicReader } from "./http-topic-reader.ts";
import type { HttpReader, HttpReplayOptions } from "./http-types.ts";
import { PagedReplay } from "./paged-replay.ts";

type ItemOf<Item> = (record: HttpRecord | undefined) => Item | undefined;

/** The calls that have warned. A function may make a client for each of its requests. */
const warnedCalls = new Set<string>();

/** Reads a topic's records up to their present end, or follows them. */
export function openReplay(
  gateway: GatewayConnection,
  options: HttpReplayOptions,
): HttpReader<HttpRecord> {
  if (options.follow === true) return followTopic(gateway, options, (record) => record);
  const replay = new PagedReplay(gateway, options);
  return readerOf(replay.records(), replay);
}

/** Follows a topic's records. */
export function followTopic<Item>(
  gateway: GatewayConnection,
  { topic, key, from, signal }: HttpReplayOptions,
  itemOf: ItemOf<Item>,
): HttpReader<Item> {
  const path = `/topics/${pathSegment("topic", topic)}/records`;
  return followRoute(gateway, { topic, path, key, start: startQueryOf(from), signal }, itemOf);
}

/** Follows the stream of any route. */
export function followRoute<Item>(
  gateway: GatewayConnection,
  subject: FollowSubject,
  itemOf: ItemOf<Item>,
): HttpReader<Item> {
  const reader = new HttpTopicReader(gateway, subject);
  return readerOf(reader.items(itemOf), reader);
}

/**
 * Warns once of a `key` that is present but undefined, such as that of a visitor who is not logged
 * in. It is not refused, because a released program may pass an optional key on purpose.
 */
export function warnOfAbsentKey(call: string, options: { readonly key?: unknown }): void {
  if (!("key" in options) || options.key !== undefined || warnedCalls.has(call)) return;
  warnedCalls.add(call);
  // oxlint-disable-next-line no-console -- the fetch client has no logger
  console.warn(
    `stratalog: ${call}: key is undefined, so the records of all keys are read. Leave key out if ` +
      "you want that. To read one entity, use read or followEntity, which require a key.",
  );
}

function readerOf<Item>(
  items: AsyncGenerator<Item, void, void>,
  source: Pick<HttpReader<Item>, "cursor" | "start">,
): HttpReader<Item> {
  return Object.defineProperties(items, {
    cursor: { get: () => source.cursor },
    start: { value: () => source.start() },
  }) as HttpReader<Item>;
}
