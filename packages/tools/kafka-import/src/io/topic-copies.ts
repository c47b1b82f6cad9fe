import { present, sleep } from "@stratalog/base";
import { labelOf, type SourceRange, type SourceTopic } from "../core/source-info.ts";
import { missingTopicNote } from "../core/topic-state.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { PartitionCopy } from "./partition-copy.ts";
import { checkNotAhead, isUnfinished, readRound } from "./read-round.ts";
import { checkImporting, prepareTopic } from "./target-topics.ts";

/** What one command has copied. */
export interface CopyTotals {
  readonly topicCount: number;
  readonly partitionCount: number;
  readonly recordCount: number;
  readonly sizeBytes: number;
}

/** The pause between rounds that have nothing to read. */
const IDLE_MS = 250;

/** The copies of all partitions of an import. */
export class TopicCopies {
  readonly #session: ImportSession;
  readonly #byTopic = new Map<string, PartitionCopy[]>();
  #gone: readonly string[] = [];
  #recordCount = 0;
  #sizeBytes = 0;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(session: ImportSession) {
    this.#session = session;
  }

  get all(): readonly PartitionCopy[] {
    return [...this.#byTopic.values()].flat();
  }

  get topics(): readonly SourceTopic[] {
    return [...this.#byTopic.values()].flatMap(([first]) => first?.sourceTopic ?? []);
  }

  get totals(): CopyTotals {
    const counts = { topicCount: this.#byTopic.size, partitionCount: this.all.length };
    return { ...counts, recordCount: this.#recordCount, sizeBytes: this.#sizeBytes };
  }

  /** Begins the copies of the topics and partitions that have none yet. */
  async include(topics: readonly SourceTopic[]): Promise<void> {
    const session = this.#session;
    const grown = topics.filter(
      ({ name, partitions }) => partitions.length > (this.#byTopic.get(name)?.length ?? 0),
    );
    if (grown.length === 0) return;
    // Check all topics first, so that a conflict stops the import before it has created any.
    await inParallel(grown, async (topic) => {
      const target = await session.describeTarget(topic.name);
      if (target !== undefined) checkImporting(session, topic, target);
    });
    const targets = await inParallel(grown, async (topic) => {
      await prepareTopic(session, topic);
      const numbers = topic.partitions.map(({ partition }) => partition);
      const starts = await session.targetOffsets(topic.name, numbers, "earliest");
      return { topic, starts, ends: await session.targetOffsets(topic.name, numbers, "latest") };
    });
    const ranges = await session.rangesOf(grown);
    for (const { topic, starts, ends } of targets) {
      const copies = this.#byTopic.getOrInsert(topic.name, []);
      for (const place of topic.partitions.slice(copies.length)) {
        const { partition } = place;
        const label = labelOf(place);
        const range = present(ranges.get(label), label);
        const [targetStartOffset = 0, targetEndOffset = 0] = [starts[partition], ends[partition]];
        checkNotAhead(label, targetEndOffset, range.endOffset);
        const start = { sourceTopic: topic, partition, range, targetStartOffset, targetEndOffset };
        copies.push(new PartitionCopy(session, { ...start, onStored: this.#count }));
      }
    }
    await inParallel(this.all, (copy) => copy.trim(copy.startOffset));
  }

  /**
   * Copies up to the stable offsets in `ranges`, or by default those from when the copies began.
   */
  async catchUp(ranges?: ReadonlyMap<string, SourceRange>): Promise<void> {
    const { all } = this;
    for (const copy of all) {
      const range = ranges?.get(labelOf(copy));
      if (range === undefined) continue;
      checkNotAhead(labelOf(copy), copy.offset, range.endOffset);
      copy.startOffset = Math.max(copy.startOffset, range.startOffset);
      copy.stableOffset = copy.endOffset = range.stableOffset;
    }
    while (all.some(isUnfinished)) await readRound(this.#session, () => all);
    await inParallel(all, (copy) => copy.trim(copy.startOffset));
    this.#report();
  }

  /** Copies new records for one round. Topics that the source no longer lists are skipped. */
  async follow(): Promise<void> {
    const session = this.#session;
    const { signal, note } = session.options;
    const { all } = this;
    const isThere = (name: string): boolean => session.view.topics.has(name);
    for (const copy of all) copy.endOffset = Number.POSITIVE_INFINITY;
    await readRound(session, () => all.filter(({ topic }) => isThere(topic)));
    const gone = [...this.#byTopic.keys()].filter((name) => !isThere(name));
    for (const name of gone) if (!this.#gone.includes(name)) note(missingTopicNote(name));
    this.#gone = gone;
    this.#report();
    if (gone.length === this.#byTopic.size) await sleep(session.time.timers, IDLE_MS, signal);
  }

  readonly #count = (recordCount: number, sizeBytes: number): void => {
    this.#recordCount += recordCount;
    this.#sizeBytes += sizeBytes;
    if (this.#session.time.clock.monotonicMs() - this.#reportedAtMs >= 200) this.#report();
  };

  #report(): void {
    this.#reportedAtMs = this.#session.time.clock.monotonicMs();
    let [doneOffsets, totalOffsets] = [0, 0];
    for (const { firstOffset, storedOffset, stableOffset } of this.all) {
      doneOffsets += Math.max(0, storedOffset - firstOffset);
      totalOffsets += Math.max(0, Math.max(storedOffset, stableOffset) - firstOffset);
    }
    const sizeBytes = this.#sizeBytes;
    this.#session.options.onProgress?.({ phase: "copy", doneOffsets, totalOffsets, sizeBytes });
  }
}
