import type { LogView } from "@stratalog/raft-host";
import type { AuditAnswer } from "./audit-call.ts";
import { differ, firstTellingIndex, sampleAt, tellingIndex } from "./log-sample.ts";

/**
 * - agrees: nothing speaks against the log.
 * - at-risk: it lacks tombstones that the leader may remove at any time, so it is compared again.
 */
export type Verdict =
  | { readonly type: "agrees" | "at-risk" }
  | { readonly type: "contradicts" | "missed-tombstones"; readonly reason: string };

/** The comparison of one follower's log, as it was when it met its peers, with its leader's. */
export class LogAudit {
  readonly log: LogView;
  /** The entries to compare. The uncommitted end alone would not do: the leader may replace it. */
  readonly indexes: readonly number[];
  readonly #lastIndex: number;
  readonly #lastTerm: ReturnType<LogView["term"]>;
  #tombstones: "unchecked" | "watched" | "safe";
  /** Ends of the committed records before the last two queries, the older one first. */
  #committedOffsets: readonly number[] = [];

  /** Only a log that comes from the disk can have missed tombstones. */
  constructor(log: LogView, { isFromDisk }: { readonly isFromDisk: boolean }) {
    this.log = log;
    this.#lastIndex = log.lastIndex;
    this.#lastTerm = log.term(log.lastIndex);
    const last = tellingIndex(log, log.lastIndex);
    const committed = tellingIndex(log, log.hardState.commit);
    this.indexes = [...new Set([firstTellingIndex(log, last), committed, last, log.lastIndex])];
    this.#tombstones = isFromDisk ? "unchecked" : "safe";
  }

  /** Whether catching up now could hide that tombstones were missed. */
  get mustWait(): boolean {
    return this.#tombstones === "unchecked";
  }

  /** Notes how far a compacted log is, before each query. */
  async measure(): Promise<void> {
    if (this.#tombstones === "safe") return;
    const { log } = this;
    const last = await sampleAt(log, Math.min(log.hardState.commit, log.lastIndex));
    // The stored commit index lags, so a log without a committed entry can hold old values too.
    const offset =
      last === undefined
        ? (await sampleAt(log, log.firstIndex))?.baseOffset
        : last.baseOffset + last.span;
    if (offset === undefined) this.#tombstones = "safe";
    else this.#committedOffsets = [...this.#committedOffsets, offset].slice(-2);
  }

  async judge(answer: AuditAnswer): Promise<Verdict> {
    if (this.#lastTerm === answer.term && this.#lastIndex > answer.lastIndex) {
      const reason = `the leader of term ${answer.term} lacks entry ${this.#lastIndex} of that term`;
      return { type: "contradicts", reason };
    }
    const index = this.#indexOfOtherTerm(answer) ?? (await this.#indexOfOtherContent(answer));
    if (index === undefined) return this.#judgeTombstones(answer);
    return { type: "contradicts", reason: `the leader has another entry at index ${index}` };
  }

  /** Terms may differ only above the commit index, and above every entry that both logs share. */
  #indexOfOtherTerm({ samples, term: leaderTerm }: AuditAnswer): number | undefined {
    const { log } = this;
    const known = samples.filter(({ index }) => typeof log.term(index) === "number");
    const shared = known.filter(({ index, term }) => log.term(index) === term);
    // A deposed leader may lack committed entries.
    const commit = leaderTerm >= log.hardState.term ? log.hardState.commit : 0;
    const equalThrough = Math.max(commit, ...shared.map(({ index }) => index));
    return known.find((each) => each.index <= equalThrough && !shared.includes(each))?.index;
  }

  async #indexOfOtherContent({ samples }: AuditAnswer): Promise<number | undefined> {
    for (const theirs of samples) {
      const own = await sampleAt(this.log, theirs.index);
      if (own?.term === theirs.term && differ(own, theirs)) return own.index;
    }
    return undefined;
  }

  /**
   * Tombstones and the ends of transactions go only below an offset that every voter has durably
   * passed. A voter that ends below it has gone back in time, and would get gaps in their place.
   */
  #judgeTombstones({ tombstones }: AuditAnswer): Verdict {
    // The older measure counts: the gaps may have arrived since the last answer.
    const [offset] = this.#committedOffsets;
    const isChecked = this.#tombstones !== "safe" && tombstones !== undefined;
    this.#tombstones = "safe";
    if (!isChecked || offset === undefined) return { type: "agrees" };
    if (offset < tombstones.removedBelow) {
      const reason =
        `the log ends at offset ${offset}, and the leader has removed tombstones or ends of ` +
        `transactions up to ${tombstones.removedBelow}: this data directory is an older copy, ` +
        "with keys that were deleted";
      return { type: "missed-tombstones", reason };
    }
    if (offset >= tombstones.agreedBelow) return { type: "agrees" };
    this.#tombstones = "watched";
    return { type: "at-risk" };
  }
}
