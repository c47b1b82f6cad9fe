/** One setting of a topic, as it is sent and described. */
interface Setting {
  readonly name: string;
  readonly value: string;
}

/** Two features that a topic may have together, although one deletes what the other is to keep. */
interface RiskyPair {
  /** The settings that turn the features on. */
  readonly names: readonly [string, string];
  /** Whether the pair has a use of its own, so that asking for both at once is no mistake. */
  readonly isMeantTogether?: true;
  readonly warning: string;
}

const RISKY_PAIRS: readonly RiskyPair[] = [
  {
    names: ["index.keys", "remove.done"],
    warning:
      "a key index and removeDone (remove.done): once its queues have finished an event, the " +
      "event is permanently deleted from its stream. Turn removeDone off to keep the events",
  },
  {
    names: ["index.keys", "cleanup.policy"],
    isMeantTogether: true,
    warning:
      "a key index and compaction: all but the last event of each stream are permanently " +
      "deleted. That suits a key-value table, but not an event store",
  },
  ...["retention.ms", "retention.bytes"].map(
    (limit): RiskyPair => ({
      names: ["index.keys", limit],
      isMeantTogether: true,
      warning:
        `a key index and a retention (${limit}, its own or the brokers' default): old events ` +
        `are permanently deleted from their streams. For an event store, set ${limit} to -1`,
    }),
  ),
  {
    names: ["remote.storage.enable", "remove.done"],
    warning:
      "tiered storage and removeDone (remove.done): finished jobs are permanently deleted from " +
      "the archive too. To keep them there, turn removeDone off and set local.retention.ms",
  },
];

/**
 * The warnings for setting `changes` on a topic that has `settings`, before or after the change.
 * Each completes the sentence "The topic has ...".
 */
export function settingRisks(settings: readonly Setting[], changes: readonly Setting[]): string[] {
  const isChanged = (name: string): boolean => changes.some((each) => each.name === name);
  const valueOf = (name: string): string | undefined =>
    [...changes, ...settings].find((each) => each.name === name)?.value;
  const hasRetention = valueOf("cleanup.policy")?.includes("delete") ?? true;
  const isOn = (name: string): boolean => {
    const value = valueOf(name) ?? "";
    if (name.startsWith("retention.")) return hasRetention && Number.parseInt(value, 10) >= 0;
    if (name === "cleanup.policy") return value.includes("compact");
    return value.trim().toLowerCase() === "true";
  };
  return RISKY_PAIRS.filter(({ names }) => names.every(isOn) && names.some(isChanged))
    .filter(({ names, isMeantTogether }) => isMeantTogether !== true || !names.every(isChanged))
    .map(({ warning }) => warning);
}
