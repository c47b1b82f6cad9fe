import { groupBy } from "@stratalog/base";
import { loadCodec } from "@stratalog/record-batch";
import { RecordComparison } from "../core/record-comparison.ts";
import { labelOf, type SourceTopic } from "../core/source-facts.ts";
import { settingIn } from "../core/topic-state.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import type { PartitionCopy } from "./partition-copy.ts";
import { PartitionProof } from "./partition-proof.ts";
import { isUnfinished, readRound } from "./read-round.ts";

/** The result of verifying one topic. */
export interface ProvenTopic {
  readonly name: string;
  readonly partitionCount: number;
  /** The number of the source's committed records. Each was found at its offset in the target. */
  readonly recordCount: number;
  /** How many records are only in the target, because the source has compacted them away since. */
  readonly surplusCount: number;
}

/** This many keys take about 100 MB. */
const TRACKED_KEYS_MAX = 2_000_000;

/** Verifies all partitions of an import. Each call continues where the previous one ended. */
export class TopicProofs {
  readonly #session: ImportSession;
  readonly #proofs = new Map<string, PartitionProof>();
  readonly #keyBudget = { left: TRACKED_KEYS_MAX };
  #sizeBytes = 0;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(session: ImportSession) {
    this.#session = session;
  }

  /** Verifies everything that the copies have stored. Rejects at the first difference. */
  async prove(copies: readonly PartitionCopy[]): Promise<void> {
    await loadCodec("zstd");
    const fresh = copies.filter((copy) => !this.#proofs.has(labelOf(copy)));
    await inParallel([...groupBy(fresh, (copy) => copy.topic).values()], (some) => this.#add(some));
    for (const copy of copies) {
      const proof = this.#proofs.get(labelOf(copy));
      if (proof === undefined) continue;
      // The last chunk may have gone beyond what was stored at the time.
      proof.offset = Math.min(proof.offset, Math.max(proof.endOffset, proof.firstOffset));
      proof.endOffset = copy.storedOffset;
    }
    const all = [...this.#proofs.values()];
    while (all.some(isUnfinished)) await readRound(this.#session, () => all);
    this.#report();
  }

  /**
   * Returns the final result, once the source is idle and all is verified. Throws at a difference.
   */
  conclude(): readonly ProvenTopic[] {
    const byTopic = [...groupBy(this.#proofs.values(), ({ topic }) => topic)];
    return byTopic
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, proofs]) => {
        for (const { comparison } of proofs) comparison.conclude();
        const sum = (count: "provenCount" | "surplusCount" | "untrackedCount"): number =>
          proofs.reduce((total, { comparison }) => total + comparison[count], 0);
        if (sum("untrackedCount") > 0) {
          const what = `${sum("untrackedCount")} records of ${name} that the source has compacted`;
          this.#session.options.note(`not checked: whether the source deleted the keys of ${what}`);
        }
        const counts = { recordCount: sum("provenCount"), surplusCount: sum("surplusCount") };
        return { name, partitionCount: proofs.length, ...counts };
      });
  }

  async #add(copies: readonly PartitionCopy[]): Promise<void> {
    const [first] = copies;
    const isCompacted = first !== undefined && (await this.#isCompacted(first.sourceTopic));
    for (const { sourceTopic, partition, startOffset } of copies) {
      const label = labelOf({ topic: sourceTopic.name, partition });
      const keyBudget = this.#keyBudget;
      const comparison = new RecordComparison({ label, isCompacted, keyBudget, isSame });
      const start = { sourceTopic, partition, startOffset, comparison, onProven: this.#count };
      this.#proofs.set(label, new PartitionProof(this.#session, start));
    }
  }

  /**
   * Checks both sides, because the target has the policy that the source had when the import began.
   */
  async #isCompacted(topic: SourceTopic): Promise<boolean> {
    const source = { config: await this.#session.settingsOf(topic) };
    const target = (await this.#session.target(topic.name)) ?? source;
    return [source, target].some((each) => settingIn(each, "cleanup.policy").includes("compact"));
  }

  readonly #count = (sizeBytes: number): void => {
    this.#sizeBytes += sizeBytes;
    if (this.#session.time.clock.monotonicMs() - this.#reportedAtMs >= 200) this.#report();
  };

  #report(): void {
    this.#reportedAtMs = this.#session.time.clock.monotonicMs();
    let [doneOffsets, totalOffsets] = [0, 0];
    for (const { firstOffset, offset, endOffset } of this.#proofs.values()) {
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
