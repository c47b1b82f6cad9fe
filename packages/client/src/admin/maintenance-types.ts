/** The state of a cluster upgrade. */
export interface UpgradeDescription {
  /** The cluster's feature level, which decides the formats that brokers store and send. */
  readonly featureLevel: number;
  /** True if the feature level only rises when an operator finishes the upgrade. */
  readonly isHeld: boolean;
  /**
   * When the feature level rises automatically, in milliseconds since 1970. It is undefined while
   * the upgrade is held, waits for a broker or has obstacles.
   */
  readonly risesAtMs: number | undefined;
  /** The levels that each broker supports, sorted by broker id. */
  readonly brokers: readonly BrokerFeatureLevels[];
  /**
   * The controller voters that have not yet confirmed that every broker supports the next level. It
   * is empty once a majority has confirmed, and while some broker does not support the level.
   */
  readonly silentVoters: readonly number[];
  /**
   * Why the next level does not begin automatically although every broker supports it. "finish"
   * raises the level anyway.
   */
  readonly obstacles: readonly string[];
}

/** The feature levels that one broker's release supports. */
export interface BrokerFeatureLevels {
  /** The id of the broker. */
  readonly brokerId: number;
  /** The supported range. It is undefined until the responding broker has heard from this one. */
  readonly featureLevels: { readonly min: number; readonly max: number } | undefined;
}

/**
 * "finish" raises the feature level now. "hold" keeps the current level until "finish" or "resume".
 * "resume" lets the level rise automatically again.
 */
export type UpgradeAction = "finish" | "hold" | "resume";

/** What a running broker reports about itself. */
export interface BrokerDetails {
  /** The id of the broker. */
  readonly brokerId: number;
  /** The time since the broker started, in milliseconds. */
  readonly uptimeMs: number | undefined;
  /** All of its settings. They name the files that hold secrets, but contain no secret. */
  readonly settings: readonly ReportedSetting[];
}

/** One setting of a broker. */
export interface ReportedSetting {
  /** The name of the setting, such as "num.partitions". */
  readonly name: string;
  /** The value in effect, or an empty string if there is none. */
  readonly value: string;
  /** True if no file, environment variable or flag sets it. */
  readonly isDefault: boolean;
}

/** The progress of draining a broker for maintenance. */
export interface DrainDescription {
  /** The id of the broker. */
  readonly brokerId: number;
  /** When the drain ends, in milliseconds since 1970, or undefined if the broker is not drained. */
  readonly untilMs: number | undefined;
  /** How many partitions the broker still leads. Being the controller counts as one. */
  readonly leaderCount: number;
  /** How many of those no other broker can take over right now. */
  readonly stuckCount: number;
  /** The names of the first 100 stuck partitions, such as "orders/0" or "controller". */
  readonly stuck: readonly string[];
}
