/** One setting of a topic. */
interface Setting {
  readonly name: string;
  readonly value: string;
}

const ERASING_PAIR = ["index.keys", "remove.done"];

/** Whether a change makes a topic delete finished jobs although it stores event streams. */
export function erasesEvents(settings: readonly Setting[], change: Setting): boolean {
  const isOn = (name: string): boolean =>
    [change, ...settings]
      .find((each) => each.name === name)
      ?.value.trim()
      .toLowerCase() === "true";
  return ERASING_PAIR.includes(change.name) && ERASING_PAIR.every(isOn);
}
