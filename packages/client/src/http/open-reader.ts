import { CodedError } from "@stratalog/base";
import type { HttpRecord } from "./core/http-record.ts";
import { pathSegment } from "./core/path-segment.ts";
import { startQueryOf } from "./read-options.ts";
import type { GatewayConnection } from "./gateway-connection.ts";
import { type FollowSubject, HttpTopicReader } from "./http-topic-reader.ts";
import type { HttpReader, HttpReplayOptions } from "./http-types.ts";
import { PagedReplay } from "./paged-replay.ts";

type ItemOf<Item> = (record: HttpRecord | undefined) => Item | undefined;

/** Reads a topic's records up to their present end, or follows them. */
export function openReplay(
  gateway: GatewayConnection,
  options: HttpReplayOptions,
): HttpReader<HttpRecord> {
  if (options.follow === true && options.to !== undefined) {
    throw new CodedError("INVALID_REQUEST", "replay: pass either follow or to, not both");
  }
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

function readerOf<Item>(
  items: AsyncGenerator<Item, void, void>,
  source: Pick<HttpReader<Item>, "cursor" | "start">,
): HttpReader<Item> {
  return Object.defineProperties(items, {
    cursor: { get: () => source.cursor },
    start: { value: () => source.start() },
  }) as HttpReader<Item>;
}
