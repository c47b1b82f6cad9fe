import { CodedError } from "@stratalog/base";
import type { TopicDescription } from "@stratalog/client";
import { importError } from "../core/import-error.ts";
import { keptSettings, SOURCE_SETTING } from "../core/kept-settings.ts";
import type { SourceSetting, SourceTopic } from "../core/source-info.ts";
import { obstacleOf, sourceIdentity, targetState } from "../core/topic-state.ts";
import type { ImportSession } from "./import-session.ts";

/**
 * Checks that the target would create the topic, without doing so. Returns its replication factor.
 */
export async function validateTopic(
  session: ImportSession,
  topic: SourceTopic,
  settings: readonly SourceSetting[],
): Promise<number> {
  // Settings that are valid for one replica are valid for any number.
  const { config } = keptSettings(settings, 1);
  return (await create(session, topic, { config, validateOnly: true })).replicationFactor;
}

/** Creates or finds the target topic, and gives it as many partitions as the source has. */
export async function prepareTopic(session: ImportSession, topic: SourceTopic): Promise<void> {
  const { admin, retrier, call } = session;
  const { name, partitions } = topic;
  const target = (await session.describeTarget(name)) ?? (await createTopic(session, topic));
  checkImporting(session, topic, target);
  if (target.partitions.length >= partitions.length) return;
  await retrier.retry(async () => {
    // An attempt whose response was lost, or another importer, may have added the partitions.
    const known = await admin.describeTopic(name, call);
    if (known.partitions.length >= partitions.length) return;
    await admin.addPartitions(name, partitions.length, call).catch((error: unknown) => {
      const { code, message } = CodedError.from(error);
      throw code === "INVALID_PARTITIONS" ? importError("THROTTLED", message) : error;
    });
  });
  session.options.note(`${name} now has ${partitions.length} partitions, as in the source`);
}

/** Throws unless the target topic is being imported from this source. */
export function checkImporting(
  session: ImportSession,
  topic: SourceTopic,
  target: TopicDescription,
): void {
  const obstacle = obstacleOf(targetState(target, sourceIdentity(session.view.clusterId, topic)));
  if (obstacle === undefined) return;
  throw importError("TOPIC_ALREADY_EXISTS", `topic ${topic.name} ${obstacle}`);
}

async function createTopic(session: ImportSession, topic: SourceTopic): Promise<TopicDescription> {
  const { note } = session.options;
  const settings = await session.settingsOf(topic);
  const replicationFactor = await validateTopic(session, topic, settings);
  const { config, differences } = keptSettings(settings, replicationFactor);
  const created = await create(session, topic, { config, validateOnly: false });
  for (const { name, value, reason } of differences) {
    note(`${topic.name}: ${name}=${value}: ${reason}`);
  }
  return created;
}

function create(
  session: ImportSession,
  topic: SourceTopic,
  how: { readonly config: Readonly<Record<string, string>>; readonly validateOnly: boolean },
): Promise<TopicDescription> {
  const { replicationFactor } = session.options;
  const wanted = {
    name: topic.name,
    partitions: topic.partitions.length,
    ...(replicationFactor !== undefined && { replicationFactor }),
    config: { ...how.config, [SOURCE_SETTING]: sourceIdentity(session.view.clusterId, topic) },
    validateOnly: how.validateOnly,
    ifNotExists: true,
  };
  return session.retrier.retry(() => session.admin.createTopic(wanted, session.call));
}
