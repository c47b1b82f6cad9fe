import { type ComparisonOptions, RecordComparison } from "../core/record-comparison.ts";
import { labelOf, type SourceTopic } from "../core/source-info.ts";
import { settingIn } from "../core/topic-state.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import type { PartitionCopy } from "./partition-copy.ts";
import { PartitionVerifier } from "./partition-verifier.ts";
import { isUnfinished, readRound } from "./read-round.ts";

/** The result of verifying one topic. */
export interface VerifiedTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** The number of the source's committed records. Each was found at its offset in the target. */
  readonly recordCount: number;
  /** How many records are only in the target, because the source has compacted or erased them. */
  readonly surplusCount: number;
}

/** This many keys take about 100 MB. */
const TRACKED_KEYS_MAX = 2_000_000;

/** Verifies all partitions of an import. Each call continues where the previous one ended. */
export class TopicVerifiers {
  readonly #session: ImportSession;
  readonly #verifiers = new Map<string, PartitionVerifier>();
  readonly #keyBudget = { left: TRACKED_KEYS_MAX };
  #sizeBytes = 0;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(session: ImportSession) {
    this.#session = session;
  }

  /** Verifies everything that the copies have stored. Rejects at the first difference. */
  async verify(copies: readonly PartitionCopy[]): Promise<void> {
    const fresh = copies.filter((copy) => !this.#verifiers.has(labelOf(copy)));
    await inParallel([...Map.groupBy(fresh, (copy) => copy.topic).values()], (some) =>
      this.#add(some),
    );
    for (const copy of copies) {
      const verifier = this.#verifiers.get(labelOf(copy));
      if (verifier === undefined) continue;
      // The last chunk may have gone beyond what was stored at the time.
      verifier.offset = Math.min(
        verifier.offset,
        Math.max(verifier.endOffset, verifier.firstOffset),
      );
      verifier.endOffset = copy.storedOffset;
    }
    const all = [...this.#verifiers.values()];
    while (all.some(isUnfinished)) await readRound(this.#session, () => all);
    this.#report();
  }

  /**
   * Returns the final result, once the source is idle and all is verified. Throws at a difference.
   */
  conclude(): readonly VerifiedTopic[] {
    const byTopic = [...Map.groupBy(this.#verifiers.values(), ({ topic }) => topic)];
    return byTopic
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, verifiers]) => {
        for (const { comparison } of verifiers) comparison.conclude();
        const sum = (count: "verifiedCount" | "surplusCount" | "untrackedCount"): number =>
          verifiers.reduce((total, { comparison }) => total + comparison[count], 0);
        if (sum("untrackedCount") > 0) {
          const what = `${sum("untrackedCount")} records of ${name} that only one side has`;
          this.#session.options.note(`not checked: whether the source deleted the keys of ${what}`);
        }
        const counts = { recordCount: sum("verifiedCount"), surplusCount: sum("surplusCount") };
        return { name, partitionCount: verifiers.length, ...counts };
      });
  }

  /** The offsets up to which a topic is verified, by partition. */
  endOffsetsOf(topic: string): readonly number[] {
    const ends: number[] = [];
    for (let next; (next = this.#verifiers.get(labelOf({ topic, partition: ends.length })));) {
      ends.push(next.endOffset);
    }
    return ends;
  }

  async #add(copies: readonly PartitionCopy[]): Promise<void> {
    const [first] = copies;
    if (first === undefined) return;
    const removals = await this.#removalsIn(first.sourceTopic);
    for (const { sourceTopic, partition, startOffset } of copies) {
      const label = labelOf({ topic: sourceTopic.name, partition });
      const keyBudget = this.#keyBudget;
      const comparison = new RecordComparison({ label, ...removals, keyBudget, isSame });
      const start = { sourceTopic, partition, startOffset, comparison, onVerified: this.#count };
      this.#verifiers.set(label, new PartitionVerifier(this.#session, start));
    }
  }

  /** How the source may have removed records from the middle of a topic. */
  async #removalsIn(
    topic: SourceTopic,
  ): Promise<Pick<ComparisonOptions, "isCompacted" | "hasErasure">> {
    const source = { config: await this.#session.settingsOf(topic) };
    // The target has the policy that the source had when the import began.
    const target = (await this.#session.describeTarget(topic.name)) ?? source;
    const policies = [source, target].map((side) => settingIn(side, "cleanup.policy"));
    return {
      isCompacted: policies.some((policy) => policy.includes("compact")),
      hasErasure: Number(settingIn(source, "erasure.ms")) > 0,
    };
  }

  readonly #count = (sizeBytes: number): void => {
    this.#sizeBytes += sizeBytes;
    if (this.#session.time.clock.monotonicMs() - this.#reportedAtMs >= 200) this.#report();
  };

  #report(): void {
    this.#reportedAtMs = this.#session.time.clock.monotonicMs();
    let [doneOffsets, totalOffsets] = [0, 0];
    for (const { firstOffset, offset, endOffset } of this.#verifiers.values()) {
      doneOffsets += Math.max(0, Math.min(offset, endOffset) - firstOffset);
      totalOffsets += Math.max(0, endOffset - firstOffset);
    }
    const sizeBytes = this.#sizeBytes;
    this.#session.options.onProgress?.({ phase: "proof", doneOffsets, totalOffsets, sizeBytes });
  }
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}
