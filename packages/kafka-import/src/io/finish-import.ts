import { CodedError, sleep } from "@stratalog/base";
import { importError } from "../core/import-error.ts";
import { keptSettings, SOURCE_SETTING } from "../core/kept-settings.ts";
import { isChosen } from "../core/selection.ts";
import { labelOf, type SourceGroup, type SourceTopic } from "../core/source-facts.ts";
import { checkIdle, movementBetween, type SourceMoment } from "../core/standstill.ts";
import {
  goneText,
  isImportingFrom,
  settingIn,
  sourceMark,
  targetState,
} from "../core/topic-state.ts";
import { type ImportOptions, ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { TopicCopies } from "./topic-copies.ts";
import { type ProvenTopic, TopicProofs } from "./topic-proofs.ts";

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

/** What `finishKafkaImport` has done. */
export interface FinishedImport {
  readonly topics: readonly ProvenTopic[];
  /**
   * Topics that were open to producers already. Neither they nor their groups' offsets were
   * touched.
   */
  readonly openBefore: readonly string[];
  readonly groups: readonly { readonly groupId: string; readonly offsetCount: number }[];
}

/** A commit can carry 256 KiB of metadata, and each offset may have 4 KiB. */
const OFFSETS_PER_COMMIT = 64;
const PASS_INTERVAL_MS = 1_000;

/**
 * Copies the remaining records of an idle source, verifies the copy, copies the groups' offsets,
 * and opens the topics to producers. The topics are opened last, so an interrupted call can simply
 * be repeated.
 */
export function finishKafkaImport(options: FinishImportOptions): Promise<FinishedImport> {
  return ImportSession.run(options, async (session) => {
    const { stillMs = 2_000, untilStopped, signal } = options;
    const openBefore = await openTopics(session);
    await noteUnseen(session);
    const closed = () => session.chosen.filter(({ name }) => !openBefore.includes(name));
    if (closed().length === 0) return { topics: [], openBefore, groups: [] };
    const [copies, proofs] = [new TopicCopies(session), new TopicProofs(session)];
    const pass = async (ranges?: SourceMoment["ranges"]): Promise<void> => {
      await copies.include(closed());
      await copies.catchUp(ranges ?? (await session.rangesOf(copies.topics)));
      await proofs.prove(copies.all);
    };
    const look = async (): Promise<SourceMoment> => {
      await session.patience.insist(() => session.refresh());
      const topics = [...new Map([...closed(), ...copies.topics].map((t) => [t.name, t])).values()];
      return { ranges: await session.rangesOf(topics), ...(await session.groupsOf(topics)) };
    };
    if (untilStopped !== undefined) await keepUp(session, pass, untilStopped);

    const still = await look();
    const checkStill = async (advice: string): Promise<void> => {
      const now = await look();
      const movement = movementBetween(still, now);
      if (movement === undefined) return checkIdle(now);
      throw importError("WRONG_EXPECTED_OFFSET", `in the source, ${movement}: ${advice}`);
    };
    checkIdle(still);
    await sleep(session.time.timers, stillMs, signal);
    await checkStill("stop them, and finish again");
    await pass(still.ranges);
    await checkStill("stop them, and finish again");
    const topics = proofs.conclude();
    await inParallel(copies.topics, (topic) => noteChangedSettings(session, topic));
    await inParallel(still.groups, (group) => copyGroup(session, group));
    await inParallel(copies.topics, (topic) => open(session, topic));
    await checkStill("the topics are open here, and lack what came last");
    const groups = still.groups.map(({ groupId, offsets }) => {
      return { groupId, offsetCount: offsets.length };
    });
    return { topics, openBefore, groups };
  });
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
    const target = await session.target(name);
    const state = targetState(target, sourceMark(session.view.clusterId, topic));
    if (target === undefined || state !== "open") return [];
    const numbers = target.partitions.map(({ partition }) => partition);
    const ends = await session.targetOffsets(name, numbers, "latest");
    const ranges = await session.rangesOf([topic]);
    const behind = topic.partitions.find(
      (place) => (ends[place.partition] ?? -1) < (ranges.get(labelOf(place))?.endOffset ?? 0),
    );
    if (behind === undefined) return [name];
    const problem = `topic ${name} takes producers here, but ${labelOf(behind)} ends below`;
    throw importError(
      "TOPIC_ALREADY_EXISTS",
      `${problem} its source: exclude it, or delete it here`,
    );
  });
  return found.flat();
}

/**
 * Warns of topics and groups that the source may be hiding, before anyone relies on their import.
 */
async function noteUnseen(session: ImportSession): Promise<void> {
  const { admin, patience, call, options, view } = session;
  const here = await patience.insist(() => admin.listTopics(call));
  const absent = here.filter(({ name }) => isChosen(options, name) && !view.topics.has(name));
  await inParallel(absent, async ({ name }) => {
    const target = await session.target(name);
    if (target && isImportingFrom(target, view.clusterId)) options.note(goneText(name));
  });
  // Kafka requires the same permission for listing ACLs as for listing all groups.
  if ((await session.acls()) !== undefined) return;
  const hidden = "groups that its user may not describe";
  options.note(`the source hides its ACLs, and so also any ${hidden}: those are not copied`);
}

/** Reports settings that differ now. Either side may have been changed on purpose, so both stay. */
async function noteChangedSettings(session: ImportSession, topic: SourceTopic): Promise<void> {
  const target = await session.target(topic.name);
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

async function copyGroup(session: ImportSession, { groupId, offsets }: SourceGroup): Promise<void> {
  const { admin, patience, call } = session;
  try {
    for (let from = 0; from < offsets.length; from += OFFSETS_PER_COMMIT) {
      const some = offsets.slice(from, from + OFFSETS_PER_COMMIT);
      await patience.insist(() => admin.commitOffsets(groupId, some, call));
    }
  } catch (thrown) {
    const { code, message } = CodedError.from(thrown);
    if (code === "UNKNOWN_MEMBER" || code === "GROUP_NOT_EMPTY") {
      const problem = `group ${groupId} has members in this cluster: stop them, and finish again`;
      throw importError("GROUP_NOT_EMPTY", problem);
    }
    throw new CodedError(code, `group ${groupId} cannot be copied: ${message}`, { cause: thrown });
  }
}

async function open({ admin, patience, call }: ImportSession, topic: SourceTopic): Promise<void> {
  await patience.insist(() => admin.alterConfig(topic.name, { reset: [SOURCE_SETTING] }, call));
}
