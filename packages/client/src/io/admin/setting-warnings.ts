// Warnings about settings that the cluster accepts but the caller may not have meant.
import type { Logger } from "@stratalog/base";
import { warnOnce } from "../warn-once.ts";

type Setting = { readonly name: string; readonly value: string };
type Value = string | number | boolean | undefined;

/** A setting as it was asked for and as it is. Undefined on either side means nothing to compare. */
export type ComparedSetting = readonly [name: string, wanted: Value, actual: Value];

/** Warns that `ifNotExists` has found a topic or a queue with other settings, and names each. */
export function warnOfDifferences(
  logger: Logger,
  { kind, name }: { readonly kind: "topic" | "queue"; readonly name: string },
  settings: readonly ComparedSetting[],
): void {
  const differences = settings
    .filter(
      ([, wanted, actual]) => wanted !== undefined && actual !== undefined && wanted !== actual,
    )
    .map(([setting, wanted, actual]) => `${setting} is ${actual}, not ${wanted}`);
  if (differences.length === 0) return;
  const text = `${kind} ${name} exists with other settings, which stay as they are`;
  warnOnce(logger, { [kind]: name }, `${text}: ${differences.join("; ")}`);
}

/** Warns when a topic drops the records of finished jobs although it stores event streams. */
export function warnOfErasedStreams(
  logger: Logger,
  { name, config }: { readonly name: string; readonly config: readonly Setting[] },
): void {
  const isOn = (setting: string): boolean =>
    config.some((each) => each.name === setting && each.value.toLowerCase() === "true");
  if (!isOn("index.keys") || !isOn("remove.done")) return;
  warnOnce(
    logger,
    { topic: name },
    `topic ${name} has a key index and removeDone (remove.done): ` +
      "once its queues have finished an " +
      "event, the event is permanently deleted from its stream. Turn removeDone off to " +
      "keep the events",
  );
}
