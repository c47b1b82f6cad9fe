import { SOURCE_SETTING } from "./kept-settings.ts";
import type { SourceTopic } from "./source-facts.ts";

/** What this cluster has under the name of a source's topic. */
export interface TargetTopic {
  readonly config: readonly { readonly name: string; readonly value: string }[];
}

/** "importing": from this very source. "foreign": from another. "open": it takes producers. */
export type TargetState = "absent" | "importing" | "foreign" | "open";

/** The value of `import.source`. Another cluster, or a topic that was made again, has another. */
export function sourceMark(clusterId: string, { topicId }: Pick<SourceTopic, "topicId">): string {
  return `kafka cluster ${clusterId} topic ${topicId}`;
}

/** Whether a topic here is being imported from that cluster. */
export function isImportingFrom(target: TargetTopic, clusterId: string): boolean {
  return settingIn(target, SOURCE_SETTING).startsWith(sourceMark(clusterId, { topicId: "" }));
}

/** The note for a topic whose import has begun, and which the source does not list. */
export function goneText(name: string): string {
  return `the source has deleted topic ${name}, or hides it from its user: it stays closed here`;
}

/** A setting's value; empty when the topic has none. */
export function settingIn({ config }: TargetTopic, name: string): string {
  return config.find((setting) => setting.name === name)?.value ?? "";
}

/** How a topic here relates to the source with this mark. */
export function targetState(target: TargetTopic | undefined, mark: string): TargetState {
  if (target === undefined) return "absent";
  const stored = settingIn(target, SOURCE_SETTING);
  if (stored === "") return "open";
  return stored === mark ? "importing" : "foreign";
}

/** Why a topic in this state cannot be filled; undefined when it can. */
export function obstacleOf(state: TargetState): string | undefined {
  if (state === "open") return "exists here and takes producers: exclude it, or delete it here";
  if (state !== "foreign") return undefined;
  return "was begun from another cluster, or the source has made it anew: delete it here";
}
