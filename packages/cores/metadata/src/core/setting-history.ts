// A service names its settings at every start. The earlier values let it tell an operator's change,
// which must not stop it, from a value that never applied.
import { shape, type Shaped } from "@stratalog/base";

/** Beyond these limits a setting has `hasMore`, so no value is ever forgotten in silence. */
const VALUES_MAX = 16;
const VALUE_LENGTH_MAX = 256;

const earlierValuesShape = shape.exact({
  name: shape.text,
  /** Each value once. "" stands for a setting that was not set. */
  values: shape.list(shape.text),
  hasMore: shape.flag,
});
type EarlierValues = Shaped<typeof earlierValuesShape>;

/** The stored form of the values that the settings of a topic or queue had earlier. */
export const settingHistoryShape = shape.exact({
  /** later: at an upgrade or an import. Only "creation" means that every change is known. */
  start: shape.oneOf(["creation", "later", "restore"]),
  settings: shape.list(earlierValuesShape),
});
export type SettingHistory = Shaped<typeof settingHistoryShape>;

/** The history of a topic or queue that has stored none. */
export const NO_SETTING_HISTORY: SettingHistory = { start: "later", settings: [] };

/** One setting before and after a command, with "" where it is not set. */
export interface ReplacedValue {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** The history with the values that these changes replace; undefined if it has them all. */
export function extendHistory(
  history: SettingHistory,
  changes: readonly ReplacedValue[],
): SettingHistory | undefined {
  const byName = new Map(history.settings.map((earlier) => [earlier.name, earlier]));
  const extended = changes.flatMap(({ name, before, after }): readonly EarlierValues[] => {
    const { values = [], hasMore = false } = byName.get(name) ?? {};
    if (before === after || hasMore || values.includes(before)) return [];
    const fits = values.length < VALUES_MAX && before.length <= VALUE_LENGTH_MAX;
    return [{ name, values: fits ? [...values, before] : values, hasMore: !fits }];
  });
  if (extended.length === 0) return undefined;
  for (const earlier of extended) byName.set(earlier.name, earlier);
  return { ...history, settings: [...byName.values()] };
}
