import { formatBytes } from "@stratalog/base";
import type { Repair } from "@stratalog/client";
import { formatCounted, formatSpan, shareBar } from "../output/figures.ts";

const BAR_COLUMNS = 16;
/** The rate is averaged over this window only, because the speed of copies varies with the load. */
const RATE_WINDOW_MS = 30_000;
/** Progress arrives in steps, so a shorter time gives no useful rate. */
const RATE_MS_MIN = 3_000;

/**
 * Formats the progress of replica moves from the moves that are left at each poll. The most work
 * that any poll showed counts as the total.
 */
export class ChangeProgress {
  #countMax = 0;
  #bytesMax = 0;
  #samples: { readonly atMs: number; readonly leftBytes: number }[] = [];

  line(left: readonly Repair[], nowMs: number): string {
    if (left.length === 0) return "waiting for the controller";
    const leftBytes = bytesLeftOf(left);
    this.#countMax = Math.max(this.#countMax, left.length);
    this.#bytesMax = Math.max(this.#bytesMax, leftBytes);
    const share =
      this.#bytesMax === 0 ? 1 - left.length / this.#countMax : 1 - leftBytes / this.#bytesMax;
    const head = `${shareBar(Math.min(share, 0.99), BAR_COLUMNS)}  ${formatCounted(left.length, "move")}`;
    if (leftBytes === 0) return `${head} left`;
    return `${head}, ${formatBytes(leftBytes)} left${this.#forecast(leftBytes, nowMs)}`;
  }

  #forecast(leftBytes: number, nowMs: number): string {
    this.#samples = this.#samples.filter(({ atMs }) => nowMs - atMs <= RATE_WINDOW_MS);
    const [first] = this.#samples;
    this.#samples.push({ atMs: nowMs, leftBytes });
    if (first === undefined || nowMs - first.atMs < RATE_MS_MIN) return "";
    const bytesPerMs = (first.leftBytes - leftBytes) / (nowMs - first.atMs);
    if (bytesPerMs <= 0) return "";
    return `, ${formatBytes(1000 * bytesPerMs)}/s, about ${formatSpan(leftBytes / bytesPerMs)}`;
  }
}

/** Bytes that these moves have yet to copy. */
export function bytesLeftOf(repairs: readonly Repair[]): number {
  return repairs.reduce((sum, each) => sum + Math.max(0, each.totalBytes - each.copiedBytes), 0);
}
