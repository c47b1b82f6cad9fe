// Generated from proto/stratalog/v1/settings.proto by scripts/generate.ts.
// Do not edit; a test compares.

/**
 * The values that the settings of a topic or queue had earlier. With them, a program can tell an
 * operator's change from a value that never applied.
 */
export interface SettingHistory {
  /** Since when the changes are known. */
  readonly start: SettingHistoryStart;
  /** The settings that have changed since then. */
  readonly settings: readonly EarlierValues[];
}

/** The beginning of a history of settings. */
export type SettingHistoryStart =
  | "SETTING_HISTORY_START_UNSPECIFIED"
  | "SETTING_HISTORY_START_CREATION"
  | "SETTING_HISTORY_START_LATER"
  | "SETTING_HISTORY_START_RESTORE";

/** The values that one setting had earlier. */
export interface EarlierValues {
  /** For a topic the name of a ConfigEntry, and for a queue the name of the SDK's option. */
  readonly name: string;
  /** Each value once, as text. Empty stands for an optional setting of a queue that was off. */
  readonly values: readonly string[];
  /** True if it has had further values, which are not stored. */
  readonly hasMore: boolean;
}
