import { CodedError, sleep } from "@stratalog/base";
import { copySettings } from "../core/copy-settings.ts";
import { importError } from "../core/import-error.ts";
import { HIDDEN_GROUPS } from "../core/import-plan.ts";
import { keptSettings } from "../core/kept-settings.ts";
import { isChosen } from "../core/selection.ts";
import { isStratalog, labelOf, type SourceQueue, type SourceTopic } from "../core/source-info.ts";
import { checkIdle, activityBetween, type SourceSnapshot } from "../core/source-activity.ts";
import {
  missingTopicNote,
  isImportingFrom,
  settingIn,
  sourceIdentity,
  targetState,
} from "../core/topic-state.ts";
import { applyErasure, type CopiedQueue, copyQueues, openingSettings } from "./complete-copy.ts";
import { type ImportOptions, ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { TopicCopies } from "./topic-copies.ts";
import { type VerifiedTopic, TopicVerifiers } from "./topic-verifiers.ts";

/** Options of `finishKafkaImport`. */
export interface FinishImportOptions extends ImportOptions {
  /** How long the source must be free of writes and commits. Default 2,000. */
  readonly stillMs?: number | undefined;
  /**
   * Called once everything that the live source has is verified. Copying and verification keep up
   * with the source until it resolves, so the clients are down only for the remainder.
   */
  readonly untilStopped?: (() => Promise<void>) | undefined;
}

/** What `finishKafkaImport` has done, and what it leaves to the operator. */
export interface FinishedImport extends OpenedTopics {
  /** The source's queues on the topics that the operator has left behind. */
  readonly excludedQueues: readonly SourceQueue[];
  readonly isFromStratalog: boolean;
  /** Copies of Stratalog topics on which projections do not accept their stored positions. */
  readonly unrecognizedCopies: readonly string[];
}

interface OpenedTopics {
  readonly topics: readonly VerifiedTopic[];
  /**
   * Topics that were open to producers already. Neither they nor their groups' offsets were
   * touched.
   */
  readonly openBefore: readonly string[];
  readonly groups: readonly { readonly groupId: string; readonly offsetCount: number }[];
  readonly queues: readonly CopiedQueue[];
}

const PASS_INTERVAL_MS = 1_000;

/**
 * Copies the remaining records of an idle source, verifies the copy, copies the groups' offsets
 * and the queues, opens the topics to producers, and gives them their last settings. An interrupted
 * call can be repeated.
 */
export function finishKafkaImport(options: FinishImportOptions): Promise<FinishedImport> {
  return ImportSession.run(options, async (session) => {
    const opened = await verifyAndOpen(session, options);
    const queues = await session.queuesOf(session.chosen);
    const isFromStratalog = isStratalog(session.view);
    const unrecognized = await inParallel(session.chosen, async (topic) => {
      const target = (await session.describeTarget(topic.name)) ?? { config: [] };
      const isRecognized = settingIn(target, "imported.from") !== "";
      // An earlier call may have been killed before this step. Any other open topic is not a copy.
      if (isRecognized || !opened.openBefore.includes(topic.name)) {
        await applyErasure(session, topic, target);
      }
      return isFromStratalog && !isRecognized ? [topic.name] : [];
    });
    return {
      ...opened,
      excludedQueues: queues.filter(({ isExcluded }) => isExcluded),
      isFromStratalog,
      unrecognizedCopies: unrecognized.flat(),
    };
  });
}

async function verifyAndOpen(
  session: ImportSession,
  options: FinishImportOptions,
): Promise<OpenedTopics> {
  const { stillMs = 2_000, untilStopped, signal } = options;
  const openBefore = await openTopics(session);
  await noteHiddenTopics(session);
  const closed = () => session.chosen.filter(({ name }) => !openBefore.includes(name));
  if (closed().length === 0) return { topics: [], openBefore, groups: [], queues: [] };
  if (options.allowsHiddenGroups !== true && (await session.acls()) === undefined) {
    throw importError("ACCESS_DENIED", HIDDEN_GROUPS);
  }
  const copies = new TopicCopies(session);
  const verifiers = new TopicVerifiers(session);
  const pass = async (ranges?: SourceSnapshot["ranges"]): Promise<void> => {
    await copies.include(closed());
    await copies.catchUp(ranges ?? (await session.rangesOf(copies.topics)));
    await verifiers.verify(copies.all);
  };
  const takeSnapshot = async (): Promise<SourceSnapshot> => {
    await session.retrier.retry(() => session.refresh());
    const topics = [...new Map([...closed(), ...copies.topics].map((t) => [t.name, t])).values()];
    const ranges = await session.rangesOf(topics);
    return { ranges, ...(await session.groupsOf(topics)), queues: await session.queuesOf(topics) };
  };
  if (untilStopped !== undefined) await keepUp(session, pass, untilStopped);

  const snapshot = await takeSnapshot();
  const checkNoActivity = async (advice: string): Promise<void> => {
    const now = await takeSnapshot();
    const activity = activityBetween(snapshot, now);
    if (activity === undefined) return checkIdle(now);
    throw importError("WRONG_EXPECTED_OFFSET", `in the source, ${activity}: ${advice}`);
  };
  checkIdle(snapshot);
  await sleep(session.time.timers, stillMs, signal);
  await checkNoActivity("stop them, and finish again");
  await pass(snapshot.ranges);
  await checkNoActivity("stop them, and finish again");
  const topics = verifiers.conclude();
  await inParallel(copies.topics, (topic) => noteChangedSettings(session, topic));
  await inParallel(snapshot.groups, (group) => session.commitGroup(group, "finish again"));
  const queues = await copyQueues(session, snapshot.queues, (name) => verifiers.endOffsetsOf(name));
  await inParallel(copies.topics, (topic) =>
    openCopy(session, topic, verifiers.endOffsetsOf(topic.name), snapshot.queues),
  );
  await checkNoActivity("the topics are open here, and lack the latest changes");
  const groups = snapshot.groups.map(({ groupId, offsets }) => {
    return { groupId, offsetCount: offsets.length };
  });
  return { topics, openBefore, groups, queues };
}

/**
 * Opens a topic. With the same change, a copy of a Stratalog topic gets the settings that have
 * waited for its end, and notes how far it is verified.
 */
async function openCopy(
  session: ImportSession,
  topic: SourceTopic,
  endOffsets: readonly number[],
  queues: readonly SourceQueue[],
): Promise<void> {
  const { name, topicId } = topic;
  const { admin, retrier, call, view, targetClusterId } = session;
  if (!isStratalog(view)) return await session.open(name);
  const target = await retrier.retry(() => admin.describeTopic(name, call));
  const source = { clusterId: view.clusterId, topicId };
  const copy = { clusterId: targetClusterId, topicId: target.topicId };
  const settings = await openingSettings(session, topic, target, queues);
  try {
    await session.open(name, { ...settings, ...copySettings(source, copy, endOffsets) });
  } catch (error) {
    // The ends of thousands of partitions do not fit into a setting. The result then names the topic.
    if (CodedError.from(error).code !== "INVALID_CONFIG") throw error;
    await session.open(name, settings);
  }
}

async function keepUp(
  { time, options }: ImportSession,
  pass: () => Promise<void>,
  untilStopped: () => Promise<void>,
): Promise<void> {
  await pass();
  const stopped = untilStopped().then(() => true);
  const pause = () => sleep(time.timers, PASS_INTERVAL_MS, options.signal).then(() => false);
  while (!(await Promise.race([stopped, pause()]))) await pass();
}

/**
 * Returns the topics that an earlier call has opened. Throws for an open topic that ends below its
 * source, since that cannot be a finished import.
 */
async function openTopics(session: ImportSession): Promise<readonly string[]> {
  const found = await inParallel(session.chosen, async (topic) => {
    const { name } = topic;
    const target = await session.describeTarget(name);
    const state = targetState(target, sourceIdentity(session.view.clusterId, topic));
    if (target === undefined || state !== "open") return [];
    const numbers = target.partitions.map(({ partition }) => partition);
    const ends = await session.targetOffsets(name, numbers, "latest");
    const ranges = await session.rangesOf([topic]);
    const behind = topic.partitions.find(
      (place) => (ends[place.partition] ?? -1) < (ranges.get(labelOf(place))?.endOffset ?? 0),
    );
    if (behind === undefined) return [name];
    const problem = `topic ${name} accepts producers here, but ${labelOf(behind)} ends below`;
    throw importError(
      "TOPIC_ALREADY_EXISTS",
      `${problem} its source: exclude it, or delete it here`,
    );
  });
  return found.flat();
}

/** Warns of topics that the source may be hiding, before anyone relies on their import. */
async function noteHiddenTopics(session: ImportSession): Promise<void> {
  const { admin, retrier, call, options, view } = session;
  const here = await retrier.retry(() => admin.listTopics(call));
  const absent = here.filter(({ name }) => isChosen(options, name) && !view.topics.has(name));
  await inParallel(absent, async ({ name }) => {
    const target = await session.describeTarget(name);
    if (target && isImportingFrom(target, view.clusterId)) options.note(missingTopicNote(name));
  });
}

/** Reports settings that differ now. Either side may have been changed on purpose, so both stay. */
async function noteChangedSettings(session: ImportSession, topic: SourceTopic): Promise<void> {
  const target = await session.describeTarget(topic.name);
  if (target === undefined) return;
  const { config } = keptSettings(await session.settingsOf(topic), target.replicationFactor);
  for (const [name, value] of Object.entries(config)) {
    const here = settingIn(target, name);
    if (here === value) continue;
    session.options.note(
      `${topic.name}: ${name} is ${value} in the source, and stays ${here} here`,
    );
  }
}
