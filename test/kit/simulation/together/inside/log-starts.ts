import type { SegmentInfo } from "@stratalog/log-store";
import { must } from "@stratalog/simulator";
import type { OpenReplica } from "../../inspected-cluster.ts";
import type { Workload } from "../../runner/simulation.ts";
import { nameOf, type Place, type World } from "../../runner/world.ts";
import { SEGMENT_BYTES_MIN } from "../../simulated-machine.ts";
import { describe, Ledger } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** At most what an archived record takes besides its value, if it has an object to itself. */
const ARCHIVED_RECORD_BYTES = 300;
/** Records go only when the next check, about a second later, finds them expired too. */
const SECOND_CHECK_MS = 900;
const SKEW_MS_MAX = 20_000;
/** Closing, beginning the next segment and both checks each wait for a timer of a second. */
const STEPS_MS = 6_000;
/** These may keep records beyond their retention. */
const HOLDERS = ["transactions", "queue", "message ids", "archive"] as const;
const CLOCK_FAULTS = ["fault clock jump", "fault boot with a wrong clock"];

/**
 * The ledger excuses the records below a log start. This checks that each start moves as far as the
 * settings and the operator's calls ask, and no further. The writers have ended by the last check, so
 * a topic with `retention.ms` must become empty. Without faults, each record must also go in time.
 */
export const logStarts = (hasFaults: boolean): Workload<SharedTopic> => ({
  canUse: (topic) => topic.has("retention"),
  open: ({ world, ending }, topics) => {
    const starts = topics.flatMap((topic) =>
      world.places(topic.name).map((place) => new LogStart(world, topic, place, hasFaults)),
    );
    return {
      watch: () => starts.forEach((start) => start.watch()),
      check: async () => {
        await ending.reach(() => starts.flatMap((start) => start.overdue()));
        for (const start of starts) start.check();
      },
    };
  },
});

/** A move of a log start. Only their age can justify the deletion of records from `allowed` on. */
interface Move {
  readonly offset: number;
  readonly atMs: number;
  readonly allowed: number;
  /** How much older than it is a record may have seemed. */
  readonly skewMs: number;
}

class LogStart {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #topic: SharedTopic;
  readonly #place: Place;
  readonly #replicas: ReadonlyMap<number, OpenReplica>;
  readonly #retentionMs: number;
  readonly #retentionBytes: number;
  /** With compaction or a key index, the archive is only a copy of the logs. */
  readonly #isTiered: boolean;
  /** How long after it was stored a record may still be there. */
  readonly #lifeMsMax: number;
  readonly #moves: Move[] = [];
  /** The highest offset from which a leader has had `retention.bytes`. Compaction may shrink them. */
  #surplusEnd = 0;

  constructor(world: World, topic: SharedTopic, place: Place, hasFaults: boolean) {
    const settings = topic.later.get("retention") ?? topic.config;
    this.#world = world;
    this.#ledger = Ledger.of(world);
    this.#topic = topic;
    this.#place = place;
    this.#isTiered =
      topic.has("archive") &&
      !topic.hasDefaultBackup &&
      !topic.has("compaction") &&
      !topic.has("key index");
    this.#replicas = world.cluster.replicasOf(nameOf(place));
    this.#retentionMs = Number(settings["retention.ms"] ?? Infinity);
    this.#retentionBytes = Number(settings["retention.bytes"] ?? Infinity);
    const mayBeLate = hasFaults || !topic.isOn("retention") || HOLDERS.some((it) => topic.has(it));
    this.#lifeMsMax = mayBeLate ? Infinity : 2 * this.#retentionMs + STEPS_MS;
  }

  watch(): void {
    const world = this.#world;
    let offset = 0;
    for (const { log, hosted } of this.#replicas.values()) {
      offset = Math.max(offset, hosted.service?.logStartOffset ?? 0);
      if (this.#retentionBytes === Infinity || hosted.service?.isLeader !== true) continue;
      this.#surplusEnd = Math.max(this.#surplusEnd, this.#surplusEndOf(log.segments()));
    }
    if (offset <= (this.#moves.at(-1)?.offset ?? 0)) return;
    const isSurplus = this.#isTiered && this.#tieredBytesMax(offset) >= this.#retentionBytes;
    const deleted = world.deletedBelow(this.#place);
    const allowed = isSurplus ? offset : Math.max(deleted, this.#surplusEnd);
    const skewMs = CLOCK_FAULTS.some((name) => world.coverage.has(name)) ? SKEW_MS_MAX : 0;
    this.#moves.push({ offset, atMs: world.nowMs, allowed, skewMs });
    world.cluster.note(`${nameOf(this.#place)} starts at offset ${offset}`);
    if (offset > deleted) world.coverage.add(`retention by ${offset > allowed ? "time" : "size"}`);
    const isEmptied = offset > allowed && offset === this.#highWatermark;
    if (isEmptied && world.isStormy) world.coverage.add("quiet topic emptied by time");
  }

  check(): void {
    for (const record of this.#ledger.sent(this.#topic, this.#place.partition)) {
      const { offset = Infinity, outcome, sentMs, storedMs = Infinity } = record;
      const move = this.#moves.find((each) => each.offset > offset);
      if (move === undefined || outcome !== "stored") continue;
      const lifeMs = Math.floor(move.atMs - storedMs);
      must(lifeMs <= this.#lifeMsMax, `${describe(record)} was deleted only after ${lifeMs} ms`);
      if (offset < move.allowed) continue;
      const ageMs = Math.ceil(move.atMs - sentMs);
      const problem = `${describe(record)} was deleted after ${ageMs} ms, which no setting or call allows`;
      must(ageMs + move.skewMs >= this.#retentionMs + SECOND_CHECK_MS, problem);
    }
  }

  /** The replicas that still serve records which must go, now that nothing is written. */
  overdue(): readonly string[] {
    const name = nameOf(this.#place);
    const done = this.#world.deletions.filter(
      (each) => nameOf(each) === name && each.doneMs !== undefined,
    );
    const due = [this.#moves.at(-1)?.offset ?? 0, ...done.map(({ offset }) => offset)];
    const replicas = [...this.#replicas.values()];
    const segments = replicas.find(({ hosted }) => hosted.service?.isLeader)?.log.segments() ?? [];
    if (this.#retentionMs < Infinity) due.push(this.#highWatermark);
    // A tiered topic expires by its objects, which end at other offsets than the segments.
    if (!this.#isTiered) due.push(this.#surplusEndOf(segments));
    const offset = Math.max(...due);
    const late = replicas
      .filter(({ hosted }) => Number(hosted.service?.logStartOffset) < offset)
      .map(({ id }) => `broker ${id} keeps records of ${name} below offset ${offset}`);
    const unclosed = replicas
      .filter(({ log }) => hasLargeOpenSegment(log))
      .map(({ id }) => `broker ${id} does not close the large newest segment of ${name}`);
    return [...late, ...unclosed];
  }

  get #highWatermark(): number {
    const replicas = [...this.#replicas.values()];
    return Math.max(...replicas.map(({ hosted }) => hosted.service?.highWatermark ?? 0));
  }

  #surplusEndOf(segments: readonly SegmentInfo[]): number {
    let bytes = 0;
    return (
      segments.findLast(({ sizeBytes }) => (bytes += sizeBytes) >= this.#retentionBytes)
        ?.baseOffset ?? 0
    );
  }

  /** An upper bound for the size of the archive and a log together, from an offset on. */
  #tieredBytesMax(from: number): number {
    const archived = this.#ledger
      .sent(this.#topic, this.#place.partition)
      .filter(({ offset = Infinity }) => offset >= from)
      .reduce((sum, { value }) => sum + (value?.length ?? 0) + ARCHIVED_RECORD_BYTES, 0);
    return archived + Math.max(...[...this.#replicas.values()].map(({ log }) => log.sizeBytes));
  }
}

/** Retention by size cannot delete an open segment, so that must stay a small part of its log. */
function hasLargeOpenSegment(log: OpenReplica["log"]): boolean {
  const newest = log.segments().at(-1);
  if (newest === undefined || newest.isSealed || newest.baseOffset === newest.nextOffset)
    return false;
  return newest.sizeBytes >= Math.max(SEGMENT_BYTES_MIN, log.sizeBytes / 8);
}
