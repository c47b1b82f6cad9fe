import type { SettingHistory } from "@stratalog/metadata";
import type { Input, SettingHistory as WireHistory } from "@stratalog/protocol";

const STARTS = {
  creation: "SETTING_HISTORY_START_CREATION",
  later: "SETTING_HISTORY_START_LATER",
  restore: "SETTING_HISTORY_START_RESTORE",
} as const;

/** The earlier settings of a topic or queue, as its description has them. */
export function historyToWire(history: SettingHistory | undefined): Input<WireHistory> | undefined {
  return history && { start: STARTS[history.start], settings: history.settings };
}
