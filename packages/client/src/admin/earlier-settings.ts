// What a description says about the values that a setting had before its present one.
import type { SettingHistory } from "@stratalog/protocol";

/** The past of one setting. */
export interface SettingPast {
  readonly values: readonly string[];
  /**
   * none: `values` has every earlier value. possible: it may have had any value. unlikely: changes
   * were not always stored, but nothing shows that anybody has ever set it.
   */
  readonly others: "none" | "possible" | "unlikely";
}

/** The past of a setting that cannot be changed. */
export const NO_PAST: SettingPast = { values: [], others: "none" };

/** `isSet` says whether the setting has a value of its own. Brokers of 0.11.0 send no history. */
export function pastOf(history: SettingHistory | null, name: string, isSet: boolean): SettingPast {
  const earlier = history?.settings.find((each) => each.name === name);
  const values = earlier?.values ?? [];
  if (earlier?.hasMore === true || history?.start === "SETTING_HISTORY_START_RESTORE") {
    return { values, others: "possible" };
  }
  if (history?.start === "SETTING_HISTORY_START_CREATION") return { values, others: "none" };
  return { values, others: isSet || earlier !== undefined ? "possible" : "unlikely" };
}
