import type { RackReader } from "@stratalog/services";
import type { KafkaCall, KafkaClient } from "../handler.ts";
import type { KafkaSettings } from "../kafka-settings.ts";

/** The last version of Fetch that kafkajs knows, and the first with a rack. */
const KAFKAJS_VERSION = 11;

/** The connections of a listener whose clients name their rack. */
export class RackReaders {
  readonly #redirectsKafkajs: boolean;
  readonly #byClient = new WeakMap<KafkaClient, RackReader>();
  #hasWarned = false;

  constructor({ redirectsKafkajs }: KafkaSettings) {
    this.#redirectsKafkajs = redirectsKafkajs;
  }

  /** Undefined for a client without `client.rack`. */
  of(rack: string, call: KafkaCall): RackReader | undefined {
    if (rack === "") return undefined;
    const known = this.#byClient.get(call.client);
    if (known?.rack === rack) return known;
    // kafkajs fetches a partition only from the broker that it was sent to, for five minutes. While
    // its metadata lacks that broker it fetches from none, so no answer can call it back.
    const mayRedirect = this.#redirectsKafkajs || !isKafkajs(call);
    if (!mayRedirect) this.#warnOnce(rack, call);
    const reader = call.services.fetch.rackReader({ rack, mayRedirect });
    this.#byClient.set(call.client, reader);
    return reader;
  }

  #warnOnce(rack: string, { logger, clientId }: KafkaCall): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    logger.warn(
      { clientId, rack },
      "kafkajs consumers read from the leaders in spite of their rackId, because they stall " +
        "when a follower stops or returns; see the setting kafkajs.follower.reads.enable",
    );
  }
}

/**
 * kafkajs does not name itself. It fetches over a connection of its own on which it sends no
 * ApiVersions, whereas other clients begin each connection with that request.
 */
function isKafkajs({ version, client }: KafkaCall): boolean {
  return version === KAFKAJS_VERSION && !client.hasAskedVersions;
}
