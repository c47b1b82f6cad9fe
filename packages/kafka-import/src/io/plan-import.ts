import { CodedError, present } from "@stratalog/base";
import { type ImportPlan, importPlanOf, type TopicFacts } from "../core/import-plan.ts";
import { labelOf, type SourceTopic } from "../core/source-facts.ts";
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
    const topics = await inParallel(chosen, async (topic) => ({
      name: topic.name,
      ranges: topic.partitions.map((each) => present(ranges.get(labelOf(each)), "a range")),
      sizeBytes: sizes.get(topic.name),
      hasTransactionalProducers: transactional.has(topic.name),
      ...(await previewTopic(session, topic)),
    }));
    const acls = await session.acls();
    return importPlanOf({ topics, acls, ...(await session.groupsOf(chosen)) });
  });
}

async function previewTopic(
  session: ImportSession,
  topic: SourceTopic,
): Promise<Pick<TopicFacts, "settings" | "state" | "refusal" | "replicationFactor">> {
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
