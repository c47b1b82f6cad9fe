import type { BrokerId } from "@stratalog/base";

/** Whether a broker is drained (gives all its leaderships away), and what it still leads. */
export interface DrainView {
  /** End of the drain, in milliseconds since 1970; undefined when the broker is not drained. */
  readonly untilMs: number | undefined;
  /** Raft groups that it leads, the controller's included. */
  readonly leaderCount: number;
  /** Names of the groups that it leads and that no other broker can take over now. */
  readonly stuck: readonly string[];
}

/**
 * Drains of brokers for maintenance. A drained broker gives all leaderships away and gets none
 * back.
 */
export interface Drains {
  /** The state of this broker. */
  describe(): DrainView;
  /** Drains this broker for some time from now on; 0 ends it. */
  change(durationMs: number): DrainView;
  /** Until when a broker is drained, in milliseconds since 1970. */
  untilMs(broker: BrokerId): number | undefined;
}
