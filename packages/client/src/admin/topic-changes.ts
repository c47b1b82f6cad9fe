// The calls of `Admin` that create, change and delete topics.
import { checkZeroRetention, CodedError } from "@stratalog/base";
import { takeOptions } from "../core/options/option-check.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import { takeChange } from "./admin-call.ts";
import { ADMIN_OPTIONS, CONFIG_CHANGES, TOPIC_TO_UNDELETE } from "./admin-options.ts";
import type {
  AdminChangeOptions,
  ConfigChanges,
  CreatedTopic,
  NewTopic,
  TopicDeletion,
  TopicDescription,
  TopicToUndelete,
  UndeletedTopic,
} from "./admin-types.ts";
import { topicDescription } from "./describe.ts";
import { checkDifferences, compareTopic, type FoundTopic } from "./existing-settings.ts";
import { NEW_TOPIC_OPTIONS } from "./new-topic-options.ts";
import { warnOfRisks } from "./setting-warnings.ts";
import { newTopicSettings, type SettingEntry } from "./topic-settings.ts";

type Method = UnaryName<"AdminService">;

/** Asks any broker for a topic's description. */
export async function askForTopic(
  cluster: Cluster,
  name: string,
  signal: AbortSignal | undefined,
): Promise<TopicDescription> {
  return (await findTopic(cluster, name, signal)).topic;
}

/** Asks any broker for a topic's description, and for the earlier values of its settings. */
export async function findTopic(
  cluster: Cluster,
  name: string,
  signal: AbortSignal | undefined,
): Promise<FoundTopic> {
  const { topic } = await call(cluster, "describeTopic", { name }, signal);
  return { topic: topicDescription(topic), history: topic?.settingHistory ?? null };
}

/** Creates a topic, or finds it with `ifNotExists`. */
export async function createTopic(
  cluster: Cluster,
  topic: NewTopic,
  options: AdminChangeOptions,
): Promise<CreatedTopic> {
  const { logger } = cluster.environment;
  const wanted = takeOptions(NEW_TOPIC_OPTIONS, topic);
  const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.createTopic, options, wanted);
  const { name } = wanted;
  const request = {
    name,
    partitionCount: wanted.partitions,
    replicationFactor: wanted.replicationFactor,
    config: newTopicSettings(wanted),
    validateOnly: isDryRun,
  };
  // An import or a restore copies the settings of a stored topic, and checks an existing one itself.
  const isCopy = wanted.config?.["import.source"] !== undefined;
  if (!isCopy) refuseZeroRetention(request.config);
  try {
    const response = await call(cluster, "createTopic", request, signal);
    const created = topicDescription(response.topic);
    warnOfRisks(logger, created, request.config);
    if (!isDryRun) await updateCache(cluster, created, signal);
    return { ...created, isNew: true };
  } catch (error) {
    const isThere = CodedError.is(error) && error.code === "TOPIC_ALREADY_EXISTS";
    if (!isThere || wanted.ifNotExists !== true) throw error;
    // Another client may have created it just now, so this waits until a broker knows the topic.
    await cluster.topic(name, signal);
    const found = await findTopic(cluster, name, signal);
    if (!isCopy) checkDifferences(logger, `topic ${name}`, compareTopic(wanted, found));
    return { ...found.topic, isNew: false };
  }
}

/** Deletes a topic. */
export async function deleteTopic(
  cluster: Cluster,
  name: string,
  given: AdminChangeOptions & { readonly now?: boolean | undefined; readonly topicId?: string },
): Promise<TopicDeletion> {
  const { options, signal, isDryRun } = takeChange(ADMIN_OPTIONS.deleteTopic, given);
  const request = { name, topicId: options.topicId, now: options.now };
  const { restorableUntilMs: untilMs } = isDryRun
    ? await validate(cluster, { deleteTopic: request }, signal)
    : await call(cluster, "deleteTopic", request, signal);
  return { restorableUntil: untilMs === undefined ? undefined : new Date(untilMs) };
}

/** Brings a deleted topic back. */
export async function undeleteTopic(
  cluster: Cluster,
  topic: TopicToUndelete,
  options: AdminChangeOptions,
): Promise<UndeletedTopic> {
  const { name, topicId, as: newName } = takeOptions(TOPIC_TO_UNDELETE, topic);
  const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.undeleteTopic, options, topic);
  const request = { name, topicId, newName, validateOnly: isDryRun };
  const response = await call(cluster, "undeleteTopic", request, signal);
  const restored = topicDescription(response.topic);
  if (!isDryRun) await updateCache(cluster, restored, signal);
  return { ...restored, renamedQueues: response.renamedQueues };
}

/** Grows a topic. */
export async function addPartitions(
  cluster: Cluster,
  request: { readonly name: string; readonly partitionCount: number },
  options: AdminChangeOptions,
): Promise<{ readonly topic: TopicDescription; readonly warning: string }> {
  const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.addPartitions, options);
  const { topic, warning } = isDryRun
    ? await validate(cluster, { addPartitions: request }, signal)
    : await call(cluster, "addPartitions", request, signal);
  const grown = topicDescription(topic);
  if (!isDryRun) await updateCache(cluster, grown, signal);
  return { topic: grown, warning };
}

/** Sets and resets settings of a topic. */
export async function alterConfig(
  cluster: Cluster,
  name: string,
  changes: ConfigChanges,
  options: AdminChangeOptions,
): Promise<TopicDescription> {
  const { logger } = cluster.environment;
  const { set, reset, deletionProtection } = takeOptions(CONFIG_CHANGES, changes);
  const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.alterConfig, options, changes);
  const entries = newTopicSettings({ name, config: set ?? {}, deletionProtection }, "alterConfig");
  refuseZeroRetention(entries);
  const request = { name, set: entries, reset };
  const response = isDryRun
    ? await validate(cluster, { alterTopicConfig: request }, signal)
    : await call(cluster, "alterTopicConfig", request, signal);
  const topic = topicDescription(response.topic);
  warnOfRisks(logger, topic, request.set);
  return topic;
}

/** Keeps the client's next records from choosing among the partitions that the name had before. */
async function updateCache(
  cluster: Cluster,
  { name, partitions }: TopicDescription,
  signal: AbortSignal | undefined,
): Promise<void> {
  const cachedCount = cluster.cache.topic(name)?.leaders.length ?? partitions.length;
  if (cachedCount === partitions.length) return;
  await cluster.refresh([name], signal).catch(() => {
    // The change is made, and a later refresh shows it too.
  });
}

function refuseZeroRetention(settings: readonly SettingEntry[]): void {
  for (const { name, value } of settings) {
    const wrong = checkZeroRetention(name, value);
    if (wrong !== undefined) throw new CodedError("INVALID_CONFIG", wrong, { details: { name } });
  }
}

function validate(
  cluster: Cluster,
  change: MethodRequest<"AdminService", "validateTopicChange">,
  signal: AbortSignal | undefined,
): Promise<MethodResponse<"AdminService", "validateTopicChange">> {
  return call(cluster, "validateTopicChange", change, signal);
}

function call<M extends Method>(
  cluster: Cluster,
  method: M,
  request: MethodRequest<"AdminService", M>,
  signal: AbortSignal | undefined,
): Promise<MethodResponse<"AdminService", M>> {
  const effect = method === "describeTopic" || method === "validateTopicChange" ? "read" : "change";
  return cluster.callAny({ service: "AdminService", method, request, effect, signal });
}
