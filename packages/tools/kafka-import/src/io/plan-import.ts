import { GrantIndex, grantText } from "@stratalog/access";
import { CodedError, present } from "@stratalog/base";
import { type ImportPlan, importPlanOf, type TopicInputs } from "../core/import-plan.ts";
import {
  isStratalog,
  labelOf,
  type SourceGroup,
  type SourceQueue,
  type SourceTopic,
} from "../core/source-info.ts";
import { sourceIdentity, targetState } from "../core/topic-state.ts";
import { sourceSizes, transactionalTopics } from "../kafka/source-topics.ts";
import { type ImportOptions, ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { validateTopic } from "./target-topics.ts";

/** Tells what an import would copy and what it cannot keep. Changes neither cluster. */
export function planKafkaImport(options: ImportOptions): Promise<ImportPlan> {
  return ImportSession.run(options, async (session) => {
    const { source, chosen } = session;
    const partitions = () => chosen.flatMap((topic) => session.current(topic).partitions);
    const ranges = await session.rangesOf(chosen);
    const sizes = await session.askSource(() => sourceSizes(source, partitions()));
    const transactional = await session.askSource(() => transactionalTopics(source, partitions()));
    const unreadable = await session.askSource(() => source.unreadableTopics());
    const topics = await inParallel(chosen, async (topic) => ({
      name: topic.name,
      ranges: topic.partitions.map((each) => present(ranges.get(labelOf(each)), "a range")),
      sizeBytes: sizes.get(topic.name),
      hasTransactionalProducers: transactional.has(topic.name),
      isReadDenied: unreadable.has(topic.name),
      ...(await previewTopic(session, topic)),
    }));
    const { groups, shareGroupIds } = await session.groupsOf(chosen);
    const queues = await session.queuesOf(chosen);
    return importPlanOf({
      topics,
      acls: await session.acls(),
      groups,
      shareGroupIds,
      queues,
      allowsHiddenGroups: options.allowsHiddenGroups === true,
      isFromStratalog: isStratalog(session.view),
      missingPermissions: await missingPermissions(session, groups, queues),
    });
  });
}

/** Storing batches, reading them back and committing offsets have no dry run in the brokers. */
async function missingPermissions(
  { options, retrier, call, chosen }: ImportSession,
  groups: readonly SourceGroup[],
  queues: readonly SourceQueue[],
): Promise<readonly string[]> {
  const access = options.client.access();
  const { mode, user } = await retrier.retry(() => access.describe(call));
  if (mode !== "enforce") return [];
  const { grants } = await retrier.retry(() => access.describeUser(user, call));
  const granted = new GrantIndex(grants);
  const needed = [
    ...chosen.flatMap(({ name: pattern }) =>
      (["manage", "read"] as const).map((right) => ({
        right,
        resource: "topic" as const,
        pattern,
      })),
    ),
    ...groups.map(
      ({ groupId }) => ({ right: "read", resource: "group", pattern: groupId }) as const,
    ),
    ...queues
      .filter(({ isExcluded }) => !isExcluded)
      .map(({ name }) => ({ right: "manage", resource: "group", pattern: name }) as const),
  ];
  return needed
    .filter(({ right, resource, pattern }) => !granted.allows(right, resource, pattern))
    .map(grantText);
}

async function previewTopic(
  session: ImportSession,
  topic: SourceTopic,
): Promise<Pick<TopicInputs, "settings" | "state" | "refusal" | "replicationFactor">> {
  const settings = await session.settingsOf(topic);
  const target = await session.describeTarget(topic.name);
  const state = targetState(target, sourceIdentity(session.view.clusterId, topic));
  try {
    const replicationFactor =
      target?.replicationFactor ?? (await validateTopic(session, topic, settings));
    return { settings, state, replicationFactor, refusal: undefined };
  } catch (thrown) {
    const error = CodedError.from(thrown);
    if (error.retriable || error.code === "ABORTED" || error.code === "INTERNAL") throw error;
    return { settings, state, replicationFactor: undefined, refusal: error.message };
  }
}
