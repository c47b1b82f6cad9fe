import { type MetadataImage, STORED_SETTING_RULES } from "@stratalog/metadata";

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
