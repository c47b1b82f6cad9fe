import { LEVEL, type MetadataImage, STORED_SETTING_RULES } from "@stratalog/metadata";

/** What the coordinator takes from the settings of a share group. */
export interface ShareSettings {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}

/** The settings of a group, with the defaults for those that are not set. */
export function shareSettingsOf(image: MetadataImage, groupId: string): ShareSettings {
  const own = image.settings.group.get(groupId);
  const valueOf = (name: keyof typeof STORED_SETTING_RULES.group): string | number =>
    own?.[name] ?? STORED_SETTING_RULES.group[name].default;
  return {
    sessionTimeoutMs: Number(valueOf("share.session.timeout.ms")),
    heartbeatIntervalMs: Number(valueOf("share.heartbeat.interval.ms")),
  };
}

/**
 * The start that a join requests for a new queue. The controller moves "latest" to "earliest" if
 * the group's settings say so, because this broker's copy of them may be out of date. An older
 * controller does not, so below its feature level the copy has to do.
 */
export function startToRequest(image: MetadataImage, groupId: string): "earliest" | "latest" {
  if (image.featureLevel >= LEVEL.shareGroupStart) return "latest";
  const reset = image.settings.group.get(groupId)?.["share.auto.offset.reset"];
  return reset === "earliest" ? "earliest" : "latest";
}
