import { CodedError, messageOf, present } from "@stratalog/base";
import { decodeSnapshot, type EntitySnapshot, encodeSnapshot } from "./core/entity-snapshot.ts";
import type { SendResult } from "../core/send-result.ts";
import { bytes } from "../core/serdes/serde.ts";
import type { Cluster } from "../connection/cluster.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import { readKey } from "../fetch/read-key.ts";
import { IMPOSSIBLE_REVISION } from "./append-request.ts";
import { asErasureMark } from "./erasure-mark.ts";
import { keyName, KeyedMutex } from "./keyed-mutex.ts";

/** The newest record of a key in the topic. It has no snapshot if it is missing or damaged. */
interface Slot {
  readonly revision: number | "none";
  readonly snapshot: EntitySnapshot | undefined;
  readonly writtenMs: number;
}

/** Compares a snapshot with its entity's events. */
interface SnapshotChecks {
  /** The number of events between two snapshots. */
  readonly every: number;
  /** Whether the entity still has the events that the snapshot was folded from. */
  isValid(key: Uint8Array, snapshot: EntitySnapshot): Promise<boolean>;
  /** Whether retention or delete-records took some of them, so that it is their last trace. */
  hasOutlivedEvents(key: Uint8Array, snapshot: EntitySnapshot): Promise<boolean>;
}

/** A load folds all events rather than wait longer for a snapshot. */
const LOAD_TIMEOUT_MS = 2_000;
const WRITE_TIMEOUT_MS = 10_000;
/**
 * After a failed load, the topic is left alone for this long, so that it slows no further calls. A
 * late response ends the pause, because whole histories are the worst load for a slow cluster.
 */
const PAUSE_MS = 10_000;
/** How long a higher version keeps its snapshot of an entity that gets few events. */
const HIGHER_VERSION_KEPT_MS = 3_600_000;
const SAVES_MAX = 64;
const SERDES = { key: bytes, value: bytes };

/**
 * One snapshot for each entity, under the entity's key. It is a cache, so failures are only logged,
 * except those of an erasure.
 */
export class SnapshotTopic {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #topic: string;
  readonly #checks: SnapshotChecks;
  readonly #producer: RecordProducer<Uint8Array, Uint8Array | null>;
  readonly #writes: KeyedMutex;
  #pausedUntilMs = -Infinity;

  constructor(cluster: Cluster, scope: Scope, topic: string, checks: SnapshotChecks) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#topic = topic;
    this.#checks = checks;
    this.#producer = new RecordProducer(cluster, { deliveryTimeoutMs: WRITE_TIMEOUT_MS });
    this.#writes = new KeyedMutex(scope);
  }

  /** The caller has to check the snapshot against the entity's events. It never rejects. */
  async load(key: Uint8Array): Promise<EntitySnapshot | undefined> {
    if (this.#isPaused) return undefined;
    const { clock } = this.#cluster.environment;
    const stop = new AbortController();
    // The read may outlast the call, after which the caller may use the key's buffer again.
    const reading = this.#read(new Uint8Array(key), stop.signal);
    const late = () => new CodedError("REQUEST_TIMED_OUT", "the topic did not respond in time");
    try {
      return (await this.#scope.within(reading, { timeoutMs: LOAD_TIMEOUT_MS }, late)).snapshot;
    } catch (error) {
      this.#pausedUntilMs = clock.monotonicMs() + PAUSE_MS;
      this.#warn("read", error);
      void this.#scope
        .within(reading, { timeoutMs: PAUSE_MS }, late)
        .then(() => (this.#pausedUntilMs = -Infinity))
        .catch(() => stop.abort());
      return undefined;
    }
  }

  /** Starts to store a snapshot. Returns false if that has to wait for another occasion. */
  save(key: Uint8Array, make: () => EntitySnapshot): boolean {
    const name = keyName(key);
    if (this.#isPaused || this.#writes.has(name) || this.#writes.count >= SAVES_MAX) return false;
    // The caller may use the key's buffer again.
    void this.#queueWrite(name, "stored", () => this.#save(new Uint8Array(key), make()));
    return true;
  }

  /** Removes an entity's snapshot, of whichever version. It never rejects. */
  remove(key: Uint8Array, isWanted: Promise<boolean>): Promise<void> {
    const own = new Uint8Array(key);
    return this.#queueWrite(keyName(own), "removed", async () => {
      if (!(await isWanted)) return;
      // The condition saves a tombstone where there is no snapshot, but only a reader may set one.
      await this.#write(own, null, "some").catch(async (error: unknown) => {
        if (CodedError.from(error).code !== "ACCESS_DENIED") throw error;
        await this.#write(own, null, undefined);
      });
    });
  }

  /** Rejects if the topic has no erasure, or this client may not erase there. It stores nothing. */
  async checkErasable(key: Uint8Array): Promise<void> {
    await this.#mark(key, IMPOSSIBLE_REVISION).catch((thrown: unknown) => {
      const cause = CodedError.from(thrown);
      if (cause.code === "WRONG_EXPECTED_REVISION") return;
      const message = `nothing was erased, because the snapshots in ${this.#topic} cannot be: ${cause.message}`;
      throw new CodedError(cause.code, message, { cause, details: cause.details });
    });
  }

  /** Erases an entity's snapshots after `marked`, the entity's own mark. Returns the mark's place. */
  erase(key: Uint8Array, marked: Promise<unknown>): Promise<SendResult> {
    // The write is queued at once, so that `close` waits for it.
    return this.#writes.run(keyName(key), async () => {
      await marked;
      return await this.#mark(key, undefined).catch((thrown: unknown) => {
        const cause = CodedError.from(thrown);
        const message =
          `the entity's events will be erased, but perhaps not its snapshots in ${this.#topic}: ` +
          `${cause.message}. Erase it again, without "expected"`;
        throw new CodedError("OUTCOME_UNKNOWN", message, { cause });
      });
    });
  }

  /** Starts to remove a snapshot that is not valid, unless it has outlived its events. */
  discard(key: Uint8Array, snapshot: EntitySnapshot): void {
    const [own, name] = [new Uint8Array(key), keyName(key)];
    if (this.#writes.has(name)) return;
    void this.#queueWrite(name, "removed", () => this.#discard(own, snapshot));
  }

  /** Waits for the writes that have begun. */
  async close(timeoutMs = WRITE_TIMEOUT_MS): Promise<void> {
    await this.#scope.waitFor(this.#writes.idle(), timeoutMs);
    await this.#producer.close({ timeoutMs: 0 });
  }

  get #isPaused(): boolean {
    return this.#cluster.environment.clock.monotonicMs() < this.#pausedUntilMs;
  }

  async #save(key: Uint8Array, snapshot: EntitySnapshot): Promise<void> {
    const { revision, snapshot: other, writtenMs } = await this.#read(key);
    const mayStay = other && this.#outranks(other, writtenMs, snapshot);
    if (mayStay && (await this.#checks.isValid(key, other))) return;
    const beginsEarlier =
      other?.version === snapshot.version &&
      other.history.firstOffset < snapshot.history.firstOffset;
    if (beginsEarlier && (await this.#checks.hasOutlivedEvents(key, other))) return;
    // An erasure marks the entity first. So this check fails, or the mark in this topic comes after
    // the read above, and then either erases the write or changes the revision that it expects.
    if (!(await this.#isWorthKeeping(key, snapshot))) return;
    await this.#write(key, encodeSnapshot(snapshot), revision);
    // A deletion removes the snapshot after the entity, so it or this check sees the other's write.
    if (!(await this.#checks.isValid(key, snapshot))) await this.#discard(key, snapshot);
  }

  async #isWorthKeeping(key: Uint8Array, snapshot: EntitySnapshot): Promise<boolean> {
    const checks = this.#checks;
    return (await checks.isValid(key, snapshot)) || (await checks.hasOutlivedEvents(key, snapshot));
  }

  /** An empty record follows the mark, whose own revision would be "none", as before any snapshot. */
  async #mark(key: Uint8Array, revision: number | undefined): Promise<SendResult> {
    await this.#checkExists();
    const records = [asErasureMark({ key, value: null }), { key, value: new Uint8Array() }];
    const append = { topic: this.#topic, records, condition: { revision }, erases: true };
    const [place] = await this.#producer.appendAtomically(append, {});
    return present(place, "the place of a mark");
  }

  /**
   * A higher version wins during a deployment. After a rollback its snapshots are not renewed, so
   * they give way when they are old or far behind.
   */
  #outranks(stored: EntitySnapshot, writtenMs: number, { version, history }: EntitySnapshot) {
    if (stored.version === version) return stored.history.lastOffset > history.lastOffset;
    const ageMs = this.#cluster.time.nowMs() - writtenMs;
    const isBehind = history.count - stored.history.count >= 2 * this.#checks.every;
    return stored.version > version && !isBehind && ageMs < HIGHER_VERSION_KEPT_MS;
  }

  async #discard(key: Uint8Array, snapshot: EntitySnapshot): Promise<void> {
    if (!(await this.#checks.hasOutlivedEvents(key, snapshot)))
      await this.#write(key, null, "some");
  }

  async #read(key: Uint8Array, signal?: AbortSignal): Promise<Slot> {
    await this.#checkExists(signal);
    const newest = { topic: this.#topic, key, backwards: true, maxRecords: 1, signal };
    const { records, revision } = await readKey(this.#cluster, { ...newest, serdes: SERDES });
    const value = records[0]?.valueBytes;
    const snapshot = value?.length ? decodeSnapshot(value) : undefined;
    if (value?.length && !snapshot) this.#warn("read", "it is damaged, and will be replaced");
    return { revision, snapshot, writtenMs: records[0]?.timestamp ?? 0 };
  }

  async #write(
    key: Uint8Array,
    value: Uint8Array | null,
    revision: number | "none" | "some" | undefined,
  ): Promise<void> {
    await this.#checkExists();
    const append = { topic: this.#topic, records: [{ key, value }], condition: { revision } };
    await this.#producer.appendAtomically(append, {});
  }

  /** Reads and writes would wait several seconds for an unknown topic to appear. */
  async #checkExists(signal?: AbortSignal): Promise<void> {
    const { cache } = this.#cluster;
    if (!cache.topic(this.#topic)) await this.#cluster.refresh([this.#topic], signal);
    if (cache.topic(this.#topic)) return;
    throw (
      cache.topicError(this.#topic) ??
      new CodedError("UNKNOWN_TOPIC_OR_PARTITION", "the topic does not exist")
    );
  }

  #queueWrite(name: string, verb: string, write: () => Promise<void>): Promise<void> {
    return this.#writes.run(name, write).catch((error: unknown) => {
      // A conflict means that another process was faster, or that there is nothing to remove.
      if (CodedError.from(error).code !== "WRONG_EXPECTED_REVISION") this.#warn(verb, error);
    });
  }

  #warn(verb: string, error: unknown): void {
    if (this.#scope.isClosed) return;
    const topic = this.#topic;
    const text = `a snapshot in ${topic} could not be ${verb}: ${messageOf(error)}`;
    warnOnce(this.#cluster.environment.logger, { topic }, text);
  }
}
