import {
  type Clock,
  CodedError,
  encodeUtf8,
  type Logger,
  messageOf,
  SUBCODE,
} from "@stratalog/base";
import { hasLinks, type JsonLinks, relinked, withLinks } from "./core/json-links.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { copyBytes } from "../core/copy-bytes.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { roundTrips } from "../core/serdes/schema-writer.ts";
import { json, type Serde } from "../core/serdes/serde.ts";
import { atField } from "../core/serdes/standard-schema.ts";
import { lossInCopy, lossInJson } from "../states/core/state-loss.ts";
import { foldChecksum } from "../states/fold-text.ts";
import { firstDifference } from "../core/serdes/value-shape.ts";
import {
  foldedPartitions,
  type Mismatch,
  type SnapshotInputs,
  type SnapshotFate,
  snapshotFate,
  type TopicStart,
} from "./core/snapshot-fate.ts";
import { StatesChecksum } from "./core/states-checksum.ts";
import { decodeViewHeader, encodeViewHeader } from "./core/view-header.ts";
import type { ReplayPartition } from "../replay/core/replay-plan.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { LiveViewOptions, MaterializeOptions } from "./materialize-options.ts";
import { SnapshotClaim, type ViewDefinition } from "./snapshot-claim.ts";
import type { SnapshotChange, StoredSnapshot } from "./snapshot-store.ts";

const SNAPSHOT_EVERY = 10_000;
/** Without it, retention could overtake the snapshot of a live view that gets few records. */
const LIVE_INTERVAL_MS = 60_000;
/** Optional fields are too common to cost a view its snapshots. */
const TOLERANCE = { ignoresUndefined: true };

type Options<State> = Pick<
  MaterializeOptions<State>,
  | "topic"
  | "partitions"
  | "store"
  | "name"
  | "version"
  | "state"
  | "snapshotEvery"
  | "acceptSnapshot"
  | "follow"
> &
  Omit<ViewDefinition, "version">;

/** The topic that a view's positions belong to. */
export type ViewedTopic = Pick<KnownTopic, "topicId" | "origin">;

/** Asks the brokers what is left of the view's topic. */
interface RecordsLookup {
  boundsOf(partitions: readonly number[]): Promise<readonly ReplayPartition[]>;
  /** The first of these partitions whose first records are gone, but not by choice. */
  findLost(bounds: readonly ReplayPartition[]): Promise<ReplayPartition | undefined>;
  /** Rejects if the view cannot be built without a snapshot. */
  checkBuild(): Promise<void>;
}

const MISMATCH: Record<Mismatch, string> = {
  "other-partitions": "includes partitions that the view does not read",
  restored: "is from before a restore, recovery or import",
  "changed-by-serde": "has states that their serde does not restore",
  "lost-links":
    "may have lost shared references or -0, because its store has changed white space or an " +
    "early release saved it",
};
const OTHER_TEXT =
  "resumes from the snapshot of a fold with another source text, because its records cannot be " +
  "folded again. If the fold now gives other states, increase version";
const MIXED =
  "has other states than were last saved: give each process its own store or name, and use a " +
  "store that returns the bytes unchanged";

/**
 * Saves and loads the snapshots of one view. A snapshot has a state for each key, and a position
 * (the next offset) for each partition. A save writes only the changed keys, together with the
 * positions.
 */
export class ViewSnapshots<State> {
  readonly #options: Options<State>;
  readonly #name: string;
  readonly #foldVersion: number;
  readonly #foldChecksum: number;
  readonly #serde: NonNullable<LiveViewOptions<State>["state"]>;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #changed = new Set<string>();
  readonly #scope: Scope;
  /** Undefined without a store. */
  #claim: SnapshotClaim | undefined;
  #replacement: "none" | "under-way" | "failed" = "none";
  #checksum = new StatesChecksum();
  #isSaved = true;
  #isInexact = false;
  /** The keys whose saved states have links. */
  readonly #linked = new Set<string>();
  /** Records folded or skipped since the last attempt to save. */
  #recordCount = 0;
  #triedAtMs: number;

  constructor(
    options: Options<State>,
    { clock, logger }: { clock: Clock; logger: Logger },
    scope: Scope,
  ) {
    this.#options = options;
    this.#name = options.name ?? "";
    this.#foldVersion = options.version ?? 1;
    this.#foldChecksum = foldChecksum(options.fold, options.keyOf);
    this.#serde = options.state ?? json<State>();
    this.#clock = clock;
    this.#logger = logger;
    this.#triedAtMs = clock.monotonicMs();
    this.#scope = scope;
  }

  get isDue(): boolean {
    const { follow = false } = this.#options;
    if (this.#isSaved || this.isReplacing) return false;
    const isOld = follow && this.#clock.monotonicMs() - this.#triedAtMs >= LIVE_INTERVAL_MS;
    return isOld || this.recordsUntilDue <= 0;
  }

  get recordsUntilDue(): number {
    if (this.isReplacing) return Infinity;
    return (this.#options.snapshotEvery ?? SNAPSHOT_EVERY) - this.#recordCount;
  }

  /**
   * Notes the keys that some records have changed. Skipped records also count, or the saved
   * position could fall behind what retention keeps.
   */
  note(keys: Iterable<string>, recordCount: number): void {
    if (this.#claim === undefined) return;
    this.#isSaved = false;
    this.#recordCount += recordCount;
    for (const key of keys) this.#changed.add(key);
  }

  /** Whether the view is being built again beside a snapshot that it could still resume from. */
  get isReplacing(): boolean {
    return this.#replacement === "under-way";
  }

  /** Makes the next `load` resume from the snapshot that was to be replaced. */
  giveUpReplacing(cause: unknown): void {
    this.#replacement = "failed";
    this.#forgetChanges();
    this.#warn(`the view ${this.#name} could not be built again: ${messageOf(cause)}`);
  }

  /** Loads the states and returns their positions. There are none if the view is built again. */
  async load(
    topic: KnownTopic,
    into: Map<string, State>,
    records: RecordsLookup,
  ): Promise<ReadonlyMap<number, number>> {
    const { topic: name, store, fold, keyOf, follow = false } = this.#options;
    if (store === undefined) return new Map();
    const view = { topic: name, version: this.#foldVersion, origin: topic.origin, fold, follow };
    const place = { store, name: this.#name };
    this.#claim ??= new SnapshotClaim(place, { ...view, ...(keyOf && { keyOf }) }, this.#scope);
    const found = await this.#claim.read(async () => {
      const stored = await store.load(this.#name);
      return stored ? await this.#resume(stored, topic, into, records) : new Map<number, number>();
    });
    if (typeof found === "object") return found;
    if (found === "replace") this.#replacement = "under-way";
    // A view that cannot be built must not delete its snapshot, which an earlier version can use.
    else await records.checkBuild();
    into.clear();
    await this.clear();
    return new Map();
  }

  /** Deletes the snapshot unless it is being replaced, and forgets the changes since. */
  async clear(): Promise<void> {
    const { store } = this.#options;
    if (!this.isReplacing) await this.#claim?.write(async () => await store?.clear(this.#name));
    this.#forgetChanges();
  }

  #forgetChanges(): void {
    this.#changed.clear();
    this.#recordCount = 0;
    this.#isSaved = !this.isReplacing;
    this.#isInexact = false;
    this.#linked.clear();
    this.#checksum = new StatesChecksum();
  }

  async save(
    topic: ViewedTopic,
    positions: ReadonlyMap<number, number>,
    states: ReadonlyMap<string, State>,
  ): Promise<void> {
    if (this.#isSaved) return;
    this.#recordCount = 0;
    this.#triedAtMs = this.#clock.monotonicMs();
    await this.#claim?.write(async (isOvertaken) => {
      if (isOvertaken || this.isReplacing) await this.#noteAllKeys(states);
      await this.#options.store?.save(this.#name, await this.#change(topic, positions, states));
    });
    // Cleared only now, so that a failed save keeps the changes. The view folds no record during a
    // save, so none is missed.
    this.#changed.clear();
    this.#isSaved = true;
    this.#replacement = "none";
  }

  async #change(
    { topicId, origin }: ViewedTopic,
    positions: ReadonlyMap<number, number>,
    states: ReadonlyMap<string, State>,
  ): Promise<SnapshotChange> {
    const put: (readonly [string, Uint8Array])[] = [];
    const gone: string[] = [];
    for (const key of this.#changed) {
      const state = states.get(key);
      this.#linked.delete(key);
      const bytes = state === undefined ? undefined : await this.#checkedBytes(key, state);
      this.#checksum.note(key, bytes);
      if (bytes === undefined) gone.push(key);
      else put.push([key, bytes]);
    }
    const header = encodeViewHeader({
      topicId,
      origin,
      foldVersion: this.#foldVersion,
      foldChecksum: this.#foldChecksum,
      statesChecksum: this.#checksum.value,
      positions,
      isInexact: this.#isInexact || this.#linked.size > 0,
      isExactWithLinks: !this.#isInexact && this.#linked.size > 0,
      isInherited: this.#claim?.hasTwin === true,
    });
    return { header, put, delete: gone };
  }

  /** Copies a state, through its serde if it has one. `loss` says why the copy is of no use. */
  async copy(state: State): Promise<{ state?: State; loss: string | undefined }> {
    try {
      const bytes = this.#options.state && (await this.#bytesOf(state));
      const copy = bytes ? await this.#serde.deserialize(bytes) : structuredClone(state);
      return { state: copy, loss: lossInCopy(state, copy, TOLERANCE) };
    } catch {
      return { loss: lossInJson(state, TOLERANCE) ?? "the state" };
    }
  }

  /** Carries out the snapshot's fate. Returns its positions, or how the view is built again. */
  async #resume(
    stored: StoredSnapshot,
    topic: KnownTopic,
    into: Map<string, State>,
    records: RecordsLookup,
  ): Promise<ReadonlyMap<number, number> | "rebuild" | "replace"> {
    const header = decodeViewHeader(stored.header, this.#name);
    const { partitions, acceptSnapshot: isAccepted = false } = this.#options;
    const hasTwin = this.#claim?.hasTwin === true;
    const view = { topic, foldVersion: this.#foldVersion, partitions, hasTwin, isAccepted };
    const mayReplace = this.#replacement !== "failed";
    let bounds: readonly ReplayPartition[] = [];
    const decide = async (states: SnapshotInputs["states"], isForeign: boolean) => {
      const inputs = { ...view, header, states, isForeign: isForeign && mayReplace };
      const fateIf = (start: TopicStart) => snapshotFate({ ...inputs, start });
      // The brokers are asked only if their answer matters.
      const matters = fateIf("kept").action !== fateIf("lost").action;
      if (matters) bounds = await records.boundsOf(foldedPartitions(header));
      if (hasFirstRecords(bounds)) return this.#report(fateIf("kept"));
      return this.#report(fateIf((await records.findLost(bounds)) ? "lost" : "expired"));
    };
    const needsLinks = header.isExactWithLinks && this.#options.state === undefined;
    const hasOtherText = (header.foldChecksum ?? this.#foldChecksum) !== this.#foldChecksum;
    this.#isInexact = header.isInexact && !needsLinks;
    const states = this.#isInexact ? "changed-by-serde" : "exact";
    const { action, mismatch } = await decide(states, hasOtherText);
    if (action === "rebuild" || action === "replace") return action;
    for await (const [key, bytes] of stored.states) {
      this.#checksum.note(key, bytes);
      const state = await this.#serde.deserialize(bytes);
      const isLinked = needsLinks && hasLinks(bytes);
      if (isLinked) this.#linked.add(key);
      into.set(key, isLinked ? relinked(state, bytes) : state);
    }
    const positions = mismatch ? limitedToEnds(header.positions, bounds) : header.positions;
    const hasLostLinks = needsLinks && this.#linked.size === 0;
    const isMixed = (header.statesChecksum ?? this.#checksum.value) !== this.#checksum.value;
    if (hasLostLinks || (isMixed && !mismatch)) {
      const second = await decide(hasLostLinks ? "lost-links" : states, isMixed);
      if (isMixed && !hasLostLinks) this.#warn(`the snapshot of the view ${this.#name} ${MIXED}`);
      if (second.action === "rebuild" || second.action === "replace") return second.action;
    }
    if (hasOtherText) this.#warn(`the view ${this.#name} ${OTHER_TEXT}`);
    // A new origin or text has to be saved even if no record follows.
    if (mismatch || header.foldChecksum !== this.#foldChecksum) this.note([], 0);
    return positions;
  }

  /** Warns of a mismatch, and throws if the snapshot is refused. */
  #report(fate: SnapshotFate): SnapshotFate {
    const { action, mismatch } = fate;
    if (mismatch === undefined) return fate;
    const problem = `the snapshot of the view ${this.#name} ${MISMATCH[mismatch]}`;
    if (action === "refuse") throw this.#onlyCopyError(problem);
    this.#warn(
      action === "rebuild"
        ? `${problem}, so the view is rebuilt from the records that its topic has now`
        : `${problem}, and is used because of the option acceptSnapshot`,
    );
    return fate;
  }

  #onlyCopyError(problem: string): CodedError {
    const { topic } = this.#options;
    const advice =
      "To resume from it, pass acceptSnapshot: true. To start from the remaining records, pass " +
      'from: "earliest" and another name or version';
    return new CodedError(
      "OFFSET_OUT_OF_RANGE",
      `${problem}, and ${topic} no longer has the records to rebuild it, so it was kept. ${advice}`,
      { details: { topic, name: this.#name, subcode: SUBCODE.snapshotMismatch } },
    );
  }

  /** Makes one save replace the whole snapshot, because a crash after `clear` would leave none. */
  async #noteAllKeys(states: ReadonlyMap<string, State>): Promise<void> {
    const stored = await this.#options.store?.load(this.#name);
    for await (const [key] of stored?.states ?? []) this.#changed.add(key);
    for (const key of states.keys()) this.#changed.add(key);
  }

  /** The bytes are copied at once, because the serde may write the next state into the same buffer. */
  async #bytesOf(state: State): Promise<Uint8Array | null> {
    const written = this.#serde.serialize(state);
    const bytes = isPromiseLike(written) ? await written : written;
    if (typeof bytes === "string") return encodeUtf8(bytes);
    return ArrayBuffer.isView(bytes) ? copyBytes(bytes) : bytes;
  }

  async #checkedBytes(key: string, state: State): Promise<Uint8Array> {
    const bytes = await this.#bytesOf(state);
    if (bytes === null) {
      const message = `the state of ${key} was serialized as null, so it cannot be saved`;
      throw new CodedError("SERDE_FAILED", message);
    }
    const { state: serde } = this.#options;
    if (serde !== undefined && roundTrips(serde)) this.#checkSchema(serde, state, bytes);
    const links: JsonLinks = new Map();
    const loss = this.#isInexact ? undefined : await this.#lossOf(state, bytes, links);
    if (loss !== undefined) {
      this.#isInexact = true;
      this.#warn(
        `${this.#changedState} (${loss}), so the next start reads the whole topic again: ` +
          "keep states as plain JSON data, or pass a serde that restores them as the option state",
      );
    }
    if (this.#isInexact || links.size === 0) return bytes;
    this.#linked.add(key);
    return withLinks(bytes, links);
  }

  async #lossOf(state: State, bytes: Uint8Array, links: JsonLinks): Promise<string | undefined> {
    if (this.#options.state === undefined) return lossInJson(state, { ...TOLERANCE, links });
    try {
      return lossInCopy(state, await this.#serde.deserialize(bytes), TOLERANCE);
    } catch {
      return "its serde cannot read it";
    }
  }

  /** A state is not a schema's input, so even one transform would change it at every restart. */
  #checkSchema(serde: Serde<State>, state: State, bytes: Uint8Array): void {
    const path = firstDifference(serde.deserialize(bytes), state);
    if (path === undefined) return;
    throw new CodedError(
      "SERDE_FAILED",
      `${this.#changedState}${atField(path.join("."))}: ` +
        "the schema of the option state must accept a state's JSON, and return the same state",
    );
  }

  get #changedState(): string {
    return `a state of the view ${this.#name} would not be loaded as it was saved`;
  }

  #warn(text: string): void {
    warnOnce(this.#logger, { topic: this.#options.topic }, text);
  }
}

/** Compaction is no loss here, because any view of a compacted topic may be rebuilt at any time. */
function hasFirstRecords(bounds: readonly ReplayPartition[]): boolean {
  return bounds.every(({ earliest }) => earliest === 0);
}

/** A restore may have lost the last records of a snapshot, and new records will get their offsets. */
function limitedToEnds(
  positions: ReadonlyMap<number, number>,
  bounds: readonly ReplayPartition[],
): ReadonlyMap<number, number> {
  return new Map(
    bounds.map(({ partition, latest }) => [
      partition,
      Math.min(positions.get(partition) ?? 0, latest),
    ]),
  );
}
