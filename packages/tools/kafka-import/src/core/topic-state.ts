import { SOURCE_SETTING } from "./kept-settings.ts";
import type { SourceTopic } from "./source-info.ts";

/** The topic in the target cluster that has the same name as a source topic. */
export interface TargetTopic {
  readonly config: readonly { readonly name: string; readonly value: string }[];
}

/**
 * The state of a topic in the target cluster:
 * - absent: it does not exist.
 * - importing: it is being imported from this source.
 * - foreign: it is being imported from another source.
 * - open: it is an ordinary topic that accepts producers.
 */
export type TargetState = "absent" | "importing" | "foreign" | "open";

/** Returns the value of `import.source`, which differs for another cluster or a recreated topic. */
export function sourceIdentity(
  clusterId: string,
  { topicId }: Pick<SourceTopic, "topicId">,
): string {
  return `kafka cluster ${clusterId} topic ${topicId}`;
}

/** Whether a target topic is being imported from the cluster with this id. */
export function isImportingFrom(target: TargetTopic, clusterId: string): boolean {
  return settingIn(target, SOURCE_SETTING).startsWith(sourceIdentity(clusterId, { topicId: "" }));
}

/** Returns the note for a topic that is being imported, but that the source no longer lists. */
export function missingTopicNote(name: string): string {
  return (
    `the source has deleted topic ${name}, or hides it from its user: it stays closed to ` +
    "producers here"
  );
}

/** A setting's value; empty when the topic has none. */
export function settingIn({ config }: TargetTopic, name: string): string {
  return config.find((setting) => setting.name === name)?.value ?? "";
}

/** Returns the state of a target topic with respect to the source that has this identity. */
export function targetState(target: TargetTopic | undefined, identity: string): TargetState {
  if (target === undefined) return "absent";
  const stored = settingIn(target, SOURCE_SETTING);
  if (stored === "") return "open";
  return stored === identity ? "importing" : "foreign";
}

/** Explains why a topic in this state cannot be imported into, or returns undefined if it can. */
export function obstacleOf(state: TargetState): string | undefined {
  if (state === "open") return "exists here and accepts producers: exclude it, or delete it here";
  if (state !== "foreign") return undefined;
  return "was being imported from another cluster, or the source has recreated it: delete it here";
}
