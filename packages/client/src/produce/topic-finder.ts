import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { meetsNeeds, type TopicNeeds } from "../connection/core/topic-needs.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import type { AbortableWait } from "./abortable-wait.ts";
import { handled } from "./field-encoding.ts";

/** The destination of records, and the `wait` through which their caller can abort. */
export interface Destination extends TopicNeeds {
  readonly topic: string;
  readonly wait: AbortableWait | undefined;
}

/** A topic's metadata, or its promise. */
export type FoundTopic = KnownTopic | Promise<KnownTopic>;

/** Records join a search for this long, so each has nearly its own timeout. */
const JOINING_MS = 10;

/**
 * Finds the metadata of topics for records. A burst of records for an unknown topic shares its
 * searches, because a search costs many times as much as a record.
 */
export class TopicFinder {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  /** The newest running search for each topic and its needs. */
  readonly #searches = new Map<string, { found: Promise<KnownTopic>; startMs: number }>();

  constructor(cluster: Cluster, scope: Scope) {
    this.#cluster = cluster;
    this.#scope = scope;
  }

  /** The cached metadata of a topic, if it has what the records need and the clock is checked. */
  cached(place: Destination): KnownTopic | undefined {
    if (!this.#cluster.time.isChecked) return undefined;
    const known = this.#cluster.cache.topic(place.topic);
    return known !== undefined && meetsNeeds(known, place) ? known : undefined;
  }

  /** A topic's metadata. A wait for it rejects at once when the producer closes. */
  find(place: Destination): FoundTopic {
    return this.cached(place) ?? (place.wait ? this.#search(place) : this.#join(place));
  }

  #join(place: Destination): Promise<KnownTopic> {
    const { topic, partition, idWindow, keyIndex, severalKeys, erasure } = place;
    // Programs in JavaScript may pass anything, and each mistake has its own error.
    if (typeof topic !== "string" || typeof (partition ?? 0) !== "number") {
      return this.#search(place);
    }
    const name = `${partition ?? 0} ${idWindow} ${keyIndex} ${severalKeys} ${erasure} ${topic}`;
    const startMs = this.#cluster.environment.clock.monotonicMs();
    const running = this.#searches.get(name);
    if (running !== undefined && startMs - running.startMs < JOINING_MS) return running.found;
    const found = this.#search(place);
    this.#searches.set(name, { found, startMs });
    const forget = (): void => void this.#searches.delete(name);
    found.then(forget, forget);
    return found;
  }

  #search(place: Destination): Promise<KnownTopic> {
    const signal = place.wait?.signal;
    const found = this.#cluster.topicWith(place.topic, place, signal).then(
      // The first answer with metadata usually confirms the clock, so the topic comes first.
      (known) => this.#cluster.time.check()?.then(() => known) ?? known,
    );
    return handled(this.#scope.race(found, signal));
  }
}
