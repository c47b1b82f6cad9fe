import { type Clock, type Logger, slowestWallMs } from "@stratalog/base";
import type { KnownBuilds } from "./known-builds.ts";
import type { UpgradeNote } from "./upgrade-note.ts";

/** How long a rollback to the previous release stays possible after the last broker's upgrade. */
export const WAY_BACK_MS = 24 * 60 * 60 * 1_000;

export interface UpgradeWatchOptions {
  readonly note: UpgradeNote;
  /** The clock by which the note is dated. */
  readonly clock: Clock;
  readonly logger: Logger;
  readonly builds: KnownBuilds;
}

/**
 * Notes on a controller voter since when every broker supports the next level. The level rises a
 * day later (`WAY_BACK_MS`). Each voter keeps the time by itself, so that the day survives any
 * change of the controller, and one voter that was away does not shorten it. The note names the
 * level that the upgrade ends at, so one day serves all levels on the way to it.
 */
export class UpgradeWatch {
  readonly #options: UpgradeWatchOptions;

  constructor(options: UpgradeWatchOptions) {
    this.#options = options;
  }

  /** Compares the note with the brokers' builds. Called after each change and once a second. */
  check(): void {
    const { note, clock, logger, builds } = this.#options;
    const { state, nextLevel, targetLevel: level } = builds.readiness();
    const sinceMs = note.readySinceMs(level);
    const nowMs = clock.wallMs();
    if (state === "blocked" && (note.readyLevel ?? 0) >= nextLevel) {
      logger.info(
        { featureLevel: level },
        "a broker runs the previous release again: the feature level stays",
      );
      this.#set(undefined);
    }
    // The day begins when all brokers are ready and no start is noted yet. A start in the future is
    // replaced too: the clock was set back, and the wait would last longer than a day.
    if (state !== "ready" || (sinceMs !== undefined && sinceMs <= nowMs)) return;
    this.#set({ level, sinceMs: nowMs });
    logger.warn(
      { featureLevel: level, risesAt: new Date(nowMs + WAY_BACK_MS).toISOString() },
      "every broker supports the next feature level, which takes effect automatically in a " +
        "day; after that a downgrade to the previous release is no longer possible; `strata " +
        "cluster upgrade hold` prevents that",
    );
  }

  /** Time left of the day, 0 once it is over; undefined when it has not begun. */
  leftMs(): number | undefined {
    const { note, clock, builds } = this.#options;
    const sinceMs = note.readySinceMs(builds.readiness().targetLevel);
    if (sinceMs === undefined) return undefined;
    return Math.max(0, sinceMs + WAY_BACK_MS - slowestWallMs(clock, WAY_BACK_MS));
  }

  #set(ready: Parameters<UpgradeNote["setReady"]>[0]): void {
    this.#options.note.setReady(ready).catch((error: unknown) => {
      this.#options.logger.error({ error }, "the note of the upgrade could not be written");
    });
  }
}
