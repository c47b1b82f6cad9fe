/** One setting of a topic, as it is sent and described. */
interface Setting {
  readonly name: string;
  readonly value: string;
  readonly source?: string;
}

const RISKY_PAIR = ["remote.storage.enable", "remove.done"];
const WARNING =
  "tiered storage and removeDone (remove.done): finished jobs are permanently deleted from " +
  "the archive too. To keep them there, turn removeDone off and set local.retention.ms";

/**
 * The warnings for setting `changes` on a topic that has `settings`, before or after the change.
 * Each completes the sentence "The topic has ...".
 */
export function settingRisks(settings: readonly Setting[], changes: readonly Setting[]): string[] {
  const isOn = (name: string): boolean =>
    // A default backup promises no history, so it is no reason to warn of every such queue.
    [...changes, ...settings.filter(({ source }) => source !== "default")]
      .find((each) => each.name === name)
      ?.value.trim()
      .toLowerCase() === "true";
  const isChanged = changes.some(({ name }) => RISKY_PAIR.includes(name));
  return isChanged && RISKY_PAIR.every(isOn) ? [WARNING] : [];
}
