import { CodedError, messageOf } from "@stratalog/base";
import {
  decodeSnapshot,
  type EntitySnapshot,
  encodeSnapshot,
  showsOtherFold,
} from "./core/entity-snapshot.ts";
import { bytes } from "../core/serdes/serde.ts";
import type { Cluster } from "../connection/cluster.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import { readKey } from "../fetch/read-key.ts";
import { keyName, KeyedMutex } from "./keyed-mutex.ts";
import { hasOtherFolds } from "./other-folds.ts";
import { claimSnapshotTopic, lacksOwner } from "./snapshot-owners.ts";

/** A snapshot topic, and the event topic for which it is used. */
interface Topics {
  readonly topic: string;
  readonly owner: string;
}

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
/** The limit of one write to a snapshot topic. */
export const WRITE_TIMEOUT_MS = 10_000;
/**
 * After a failed load, the topic is left alone for this long, so that it slows no further calls. A
 * late response ends the pause, because whole histories are the worst load for a slow cluster.
 */
const PAUSE_MS = 10_000;
/** How long a higher version keeps its snapshot of an entity that gets few events. */
const HIGHER_VERSION_KEPT_MS = 3_600_000;
const SAVES_MAX = 64;
/** The name under which `close` waits for a claim. No key has it, because `keyName` gives one character for a byte. */
const CLAIM = "\u0100";
const SERDES = { key: bytes, value: bytes };

/**
 * One snapshot for each entity, under the entity's key. It is a cache, so failures are only logged,
 * unless the topic belongs to another stream.
 */
export class SnapshotTopic {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #topic: string;
  readonly #topics: Topics;
  readonly #checks: SnapshotChecks;
  readonly #producer: RecordProducer<Uint8Array, Uint8Array | null>;
  readonly #writes: KeyedMutex;
  #pausedUntilMs = -Infinity;
  #hasTriedClaim = false;

  constructor(cluster: Cluster, scope: Scope, topics: Topics, checks: SnapshotChecks) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#topic = topics.topic;
    this.#topics = topics;
    this.#checks = checks;
    this.#producer = new RecordProducer(cluster, { deliveryTimeoutMs: WRITE_TIMEOUT_MS });
    this.#writes = new KeyedMutex(scope);
  }

  /** The caller has to check the snapshot against the entity's events. Rejects only with INVALID_CONFIG. */
  async load(key: Uint8Array): Promise<EntitySnapshot | undefined> {
    if (this.#isPaused) return undefined;
    const { clock } = this.#cluster.environment;
    const stop = new AbortController();
    // The read may outlast the call, after which the caller may use the key's buffer again.
    const reading = this.#read(new Uint8Array(key), stop.signal);
    const late = () => new CodedError("REQUEST_TIMED_OUT", "the topic did not respond in time");
    try {
      const { snapshot } = await this.#scope.within(reading, { timeoutMs: LOAD_TIMEOUT_MS }, late);
      if (snapshot !== undefined) this.#claimOnce();
      return snapshot;
    } catch (error) {
      if (CodedError.from(error).code === "INVALID_CONFIG") throw error;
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

  async #claim(): Promise<void> {
    await checkSnapshotTopic(this.#cluster, this.#topics);
    if (lacksOwner(this.#cluster, this.#topic))
      await claimSnapshotTopic(this.#cluster, this.#topics, this.#scope.signal);
  }

  /** Gives a topic of an earlier release its owner, long before its next snapshot may be due. */
  #claimOnce(): void {
    if (this.#hasTriedClaim || !lacksOwner(this.#cluster, this.#topic)) return;
    this.#hasTriedClaim = true;
    // A stream that only reads may not claim the topic, and a save tries again.
    void this.#writes.run(CLAIM, () => this.#claim()).catch(() => {});
  }

  async #save(key: Uint8Array, snapshot: EntitySnapshot): Promise<void> {
    // The owner comes first, so that no erasure can miss the snapshot.
    await this.#claim();
    const isShared = await hasOtherFolds(this.#cluster, this.#topic, snapshot);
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
    const replacesOther = other !== undefined && showsOtherFold(other, snapshot);
    const value = encodeSnapshot({ ...snapshot, hasOtherFolds: isShared || replacesOther });
    await this.#write(key, value, revision);
    // A deletion removes the snapshot after the entity, so it or this check sees the other's write.
    if (!(await this.#checks.isValid(key, snapshot))) await this.#discard(key, snapshot);
  }

  async #isWorthKeeping(key: Uint8Array, snapshot: EntitySnapshot): Promise<boolean> {
    const checks = this.#checks;
    return (await checks.isValid(key, snapshot)) || (await checks.hasOutlivedEvents(key, snapshot));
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
    await checkSnapshotTopic(this.#cluster, this.#topics, signal);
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
    await checkSnapshotTopic(this.#cluster, this.#topics);
    const append = { topic: this.#topic, records: [{ key, value }], condition: { revision } };
    await this.#producer.appendAtomically(append, {});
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

/**
 * Throws INVALID_CONFIG for the snapshot topic of another event topic. It also throws for an
 * unknown topic, because reads and writes would wait several seconds for it to appear.
 */
export async function checkSnapshotTopic(
  cluster: Cluster,
  { topic, owner }: Topics,
  signal?: AbortSignal,
): Promise<void> {
  const { cache } = cluster;
  const ownerNow = () => cache.topic(topic) && (cache.topic(topic)?.snapshotsOf ?? owner);
  if (ownerNow() !== owner) await cluster.refresh([topic], signal);
  const actual = ownerNow();
  if (actual === owner) return;
  if (actual === undefined) {
    const unknown = new CodedError("UNKNOWN_TOPIC_OR_PARTITION", "the topic does not exist");
    throw cache.topicError(topic) ?? unknown;
  }
  const message =
    `stream: ${topic} has the snapshots of ${actual}, so ${owner} needs another snapshot topic. ` +
    `If ${owner} replaces ${actual}, run \`strata topic alter ${topic} --set snapshots.of=${owner}\``;
  throw new CodedError("INVALID_CONFIG", message, { details: { topic } });
}
