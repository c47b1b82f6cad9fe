import { type KeyedRecord, keyedRecords } from "@stratalog/log-store/testing";
import type { FetchResult } from "@stratalog/partition";
import { splitBatches } from "@stratalog/record-batch";
import { Dice } from "../kernel/dice.ts";
import { must } from "../raft/violation.ts";
import type { Served } from "./archive-replicas.ts";
import type { ArchiveRun, Outcome } from "./archive-run.ts";

const TIMEOUT_MS = 1_000;
/** A full cache keeps a block for half a minute, for a reader that has given up. */
const PATIENT_MS = 100_000;
const RETRY_MS = 100;
const READ_BYTES = [1, 400, 2_000];
const RETRIED: ReadonlySet<string> = new Set([
  "LEADER_NOT_AVAILABLE",
  "NOT_LEADER",
  "OFFSET_NOT_AVAILABLE",
  "REQUEST_TIMED_OUT",
  "STORAGE_DAMAGED",
]);

/** A session reads again only after `onAvailable`; a fetch waits for the store itself. */
type Way = "session" | "fetch";

/** Reads across the border between disk and store, and compares each answer with the history. */
export class HistoryReader {
  readonly #run: ArchiveRun;
  readonly #dice: Dice;
  readonly #way: Way;

  constructor(run: ArchiveRun, way: Way) {
    this.#run = run;
    this.#way = way;
    this.#dice = new Dice(run.kernel.random.fork(`reader ${way}`));
  }

  /** Reads ranges and searches by time, until faults end. */
  async browse(): Promise<void> {
    const [run, dice] = [this.#run, this.#dice];
    const { history } = run;
    while (!run.isCalm) {
      const { startOffset, endOffset } = history;
      let offset = startOffset + dice.below(Math.max(1, endOffset - startOffset));
      if (offset < endOffset && dice.oneIn(4)) await this.#search(history.timestampAt(offset));
      for (let left = dice.below(6); left > 0 && offset < endOffset; left--) {
        const read = await this.#read(offset, TIMEOUT_MS);
        if ("code" in read) break;
        offset = read.value.nextOffset;
      }
      await run.sleep(RETRY_MS + dice.below(400));
    }
  }

  /** Reads everything from the start. Nothing may be wrong with the cluster or the store. */
  async replay(): Promise<void> {
    const run = this.#run;
    const { history } = run;
    const records: KeyedRecord[] = [];
    for (let offset = 0; (offset = Math.max(offset, history.startOffset)) < history.endOffset;) {
      const read = await this.#read(offset, PATIENT_MS);
      if ("code" in read) {
        must(read.code !== "REQUEST_TIMED_OUT", `a ${this.#way} is answered: offset ${offset}`);
      } else records.push(...read.value.records);
      if ("value" in read && read.value.nextOffset > offset) offset = read.value.nextOffset;
      else await run.sleep(RETRY_MS);
    }
    const { startOffset, endOffset } = history;
    const kept = records.filter(({ offset }) => offset >= startOffset);
    if (run.shape.kind === "compacted") history.checkFold(kept, startOffset, endOffset, "a replay");
    else history.checkEqual(kept, startOffset, endOffset, "a replay");
  }

  async #read(offset: number, timeoutMs: number) {
    const run = this.#run;
    const { history, coverage } = run;
    const request = { offset, maxBytes: this.#dice.pick(READ_BYTES), mayJoin: offset % 2 === 0 };
    const outcome = await run.call(timeoutMs, async (leader) => {
      const isCold = offset < leader.log.logStartOffset;
      const { batches, nextOffset, release } = await (this.#way === "session"
        ? this.#readAsSession(leader, request)
        : leader.replica.fetch({ ...request, minBytes: 0, maxWaitMs: 0 }));
      const records = splitBatches(batches)
        .flatMap(keyedRecords)
        .filter((record) => record.offset >= offset);
      release?.();
      if (isCold) this.#countCold(offset);
      return { records, nextOffset, at: leader.member.id };
    });
    if ("value" in outcome) {
      const { records, nextOffset, at } = outcome.value;
      const what = `a ${this.#way} at ${at}`;
      if (run.shape.kind === "compacted") history.checkTrue(records, what);
      else history.checkEqual(records, offset, nextOffset, what);
    } else if (outcome.code === "OFFSET_OUT_OF_RANGE") {
      must(offset < history.startOffset, `no read from the start on is out of range: ${offset}`);
      coverage.add("read out of range");
    } else this.#checkRetried(outcome);
    return outcome;
  }

  async #readAsSession(
    { replica }: Served,
    request: { readonly offset: number; readonly maxBytes: number },
  ): Promise<FetchResult> {
    for (;;) {
      const announced = Promise.withResolvers<void>();
      const unsubscribe = replica.onAvailable(() => announced.resolve());
      try {
        const result = await replica.read(request);
        const { nextOffset, bounds } = result;
        if (nextOffset > request.offset || nextOffset >= bounds.stableOffset) return result;
        await announced.promise;
        this.#run.coverage.add("download announced");
      } finally {
        unsubscribe();
      }
    }
  }

  async #search(timestampMs: number): Promise<void> {
    const { history, coverage, shape } = this.#run;
    if (shape.kind === "compacted") return;
    const outcome = await this.#run.call(TIMEOUT_MS, async ({ replica, log }) => {
      const found = await replica.listOffset({ timestampMs });
      if (found.offset < log.logStartOffset) coverage.add("cold search by time");
      return found;
    });
    if ("code" in outcome) return this.#checkRetried(outcome);
    const { offset, timestampMs: foundMs } = outcome.value;
    const before = history.visible(history.startOffset, offset);
    const missed = before.find((record) => record.timestampMs >= timestampMs)?.offset;
    must(missed === undefined, `a search by time finds the first: ${missed}, not ${offset}`);
    const isLater = foundMs === undefined || history.timestampAt(offset) >= timestampMs;
    must(isLater, `a search by time finds no older record: ${offset}`);
  }

  #checkRetried({ code }: Extract<Outcome<never>, { code: string }>): void {
    must(RETRIED.has(code), `a read fails only with what clients retry: ${code}`);
    if (code === "STORAGE_DAMAGED") this.#run.coverage.add("read refused as damaged");
  }

  #countCold(offset: number): void {
    const { coverage, history } = this.#run;
    coverage.add(this.#way === "session" ? "cold read" : "cold fetch");
    const isEarlier = offset < (history.archive?.homes.at(-1)?.fromOffset ?? 0);
    if (isEarlier) coverage.add("cold read under an earlier id");
  }
}
