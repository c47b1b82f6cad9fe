import { CodedError, present } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { SendResult } from "../core/send-result.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { Scope } from "../runtime/scope.ts";
import { IMPOSSIBLE_REVISION } from "./append-request.ts";
import { asErasureMark } from "./erasure-mark.ts";
import { findSnapshotTopics } from "./snapshot-owners.ts";
import { checkSnapshotTopic, WRITE_TIMEOUT_MS } from "./snapshot-topic.ts";

/** Erases entities in every topic that has snapshots of one event topic. */
export class SnapshotEraser {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #topic: string;
  /** The stream's own snapshot topic, which may have neither an owner nor a snapshot yet. */
  readonly ownTopic: string | undefined;
  readonly #running = new Set<Promise<unknown>>();
  #producer: RecordProducer<Uint8Array, Uint8Array | null> | undefined;

  constructor(cluster: Cluster, scope: Scope, topic: string, ownTopic: string | undefined) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#topic = topic;
    this.ownTopic = ownTopic;
  }

  /**
   * Returns the snapshot topics, with those that `erasers` name. Rejects if one has no erasure, or
   * this client may not erase there. It stores nothing.
   */
  async findTopics(
    key: Uint8Array,
    signal: AbortSignal | undefined,
    erasers: readonly SnapshotEraser[] = [this],
  ): Promise<readonly string[]> {
    const found = await findSnapshotTopics(this.#cluster, this.#topic, signal);
    const topics = [...new Set([...found, ...erasers.flatMap(({ ownTopic }) => ownTopic ?? [])])];
    for (const topic of topics) {
      await this.#mark(topic, key, IMPOSSIBLE_REVISION).catch((thrown: unknown) => {
        const cause = CodedError.from(thrown);
        if (cause.code === "WRONG_EXPECTED_REVISION") return;
        const message = `nothing was erased, because the snapshots in ${topic} cannot be: ${cause.message}`;
        throw new CodedError(cause.code, message, { cause, details: cause.details });
      });
    }
    return topics;
  }

  /** Erases the entities' snapshots after `marked`, their own marks. Returns the marks' places. */
  erase(
    keys: readonly Uint8Array[],
    topics: Promise<readonly string[]>,
    marked: Promise<unknown>,
  ): Promise<readonly SendResult[]> {
    const erasing = Promise.all([topics, marked]).then(([found]) =>
      Promise.all(found.flatMap((topic) => keys.map((key) => this.#eraseIn(topic, key)))),
    );
    this.#running.add(erasing);
    return erasing.finally(() => this.#running.delete(erasing));
  }

  /** Waits for the erasures that have begun. */
  async close(timeoutMs = WRITE_TIMEOUT_MS): Promise<void> {
    if (this.#running.size > 0)
      await this.#scope.waitFor(Promise.allSettled(this.#running), timeoutMs);
    await this.#producer?.close({ timeoutMs: 0 });
  }

  #eraseIn(topic: string, key: Uint8Array): Promise<SendResult> {
    return this.#mark(topic, key, undefined).catch((thrown: unknown) => {
      const cause = CodedError.from(thrown);
      const message =
        `the entity's events will be erased, but perhaps not its snapshots in ${topic}: ` +
        `${cause.message}. Erase it again, with expected: "any"`;
      throw new CodedError("OUTCOME_UNKNOWN", message, { cause });
    });
  }

  /** An empty record follows the mark, whose own revision would be "none", as before any snapshot. */
  async #mark(topic: string, key: Uint8Array, revision: number | undefined): Promise<SendResult> {
    await checkSnapshotTopic(this.#cluster, { topic, owner: this.#topic });
    this.#scope.check();
    this.#producer ??= new RecordProducer(this.#cluster, { deliveryTimeoutMs: WRITE_TIMEOUT_MS });
    const records = [asErasureMark({ key, value: null }), { key, value: new Uint8Array() }];
    const append = { topic, records, condition: { revision }, erases: true };
    const [place] = await this.#producer.appendAtomically(append, {});
    return present(place, "the place of a mark");
  }
}
