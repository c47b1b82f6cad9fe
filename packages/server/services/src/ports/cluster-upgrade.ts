import type { BrokerId } from "@stratalog/base";
import type { BrokerSupport } from "@stratalog/metadata";

/**
 * The cluster's feature level, which determines what brokers may store and send, and what keeps the
 * level from rising.
 */
export interface UpgradeView {
  readonly featureLevel: number;
  /** Every registered broker and controller voter, by id. */
  readonly brokers: readonly BrokerSupport[];
  /** Whether the level rises only on command. */
  readonly isHeld: boolean;
  /**
   * When the level rises by itself, in milliseconds since 1970. Undefined while it is held, or
   * waits for a broker.
   */
  readonly risesAtMs: number | undefined;
  /**
   * Controller voters that have not confirmed that every broker supports the next level. Empty once
   * a majority has confirmed. Also empty while some broker lacks support for that level.
   */
  readonly silentVoters: readonly BrokerId[];
}

/**
 * finish: raises the level now. hold: keeps it until `finish` or `resume`. resume: ends the hold.
 */
export type UpgradeCommand = "finish" | "hold" | "resume";

/** Limit and exceptions of an `UpgradeCommand`. */
export interface UpgradeChange {
  readonly timeoutMs: number;
  /** For "finish": ids of fenced brokers that need not support the next level. Default none. */
  readonly without?: readonly number[];
}

/** Shows and directs the rise of the feature level, from any broker. */
export interface ClusterUpgrade {
  describe(): Promise<UpgradeView>;
  /** Rejects with UNSUPPORTED_VERSION while a broker does not support what is asked for. */
  change(action: UpgradeCommand, options: UpgradeChange): Promise<UpgradeView>;
}
