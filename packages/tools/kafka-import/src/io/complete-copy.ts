// What a copy gets besides its records and groups: its queues, and the settings that wait for its end.
import { sleep } from "@stratalog/base";
import type { TopicDescription } from "@stratalog/client";
import { checkQueueName } from "@stratalog/metadata";
import { importError } from "../core/import-error.ts";
import { missingSettings } from "../core/kept-settings.ts";
import { isStratalog, type SourceQueue, type SourceTopic } from "../core/source-info.ts";
import { settingIn, type TargetTopic } from "../core/topic-state.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";

const INDEX_POLL_MS = 200;

/** A queue that an import has placed at the end of its topic. */
export interface CopiedQueue {
  readonly name: string;
  readonly topic: string;
  /** False if the topic had the queue already, which then keeps its settings. */
  readonly isNew: boolean;
}

/** Gives the closed topics their queues. All jobs are finished, so each begins at the end. */
export async function copyQueues(
  session: ImportSession,
  queues: readonly SourceQueue[],
  endOffsetsOf: (topic: string) => readonly number[],
): Promise<readonly CopiedQueue[]> {
  const copied: CopiedQueue[] = [];
  for (const { name, topic, isExcluded } of queues) {
    if (isExcluded || topic === undefined) continue;
    const shareGroup =
      !isStratalog(session.view) ||
      checkQueueName(name) !== undefined ||
      queues.filter((other) => other.name === name).length > 1;
    const isNew = await session.createQueue({ queue: name, topic, fromLatest: true, shareGroup });
    // A queue that was there before the last records has taken those for jobs.
    await inParallel([...endOffsetsOf(topic).entries()], ([partition, endOffset]) =>
      session.importJobs({ topic, partition, endOffset }, { queue: name, scannedTo: endOffset }),
    );
    copied.push({ name, topic, isNew });
  }
  return copied;
}

/**
 * The source's settings that a closed copy gets with the change that opens it. A repeated `finish`
 * could not tell whether an open copy lacks one of them on purpose.
 */
export async function openingSettings(
  session: ImportSession,
  source: SourceTopic,
  target: TopicDescription,
  queues: readonly SourceQueue[],
): Promise<Readonly<Record<string, string>>> {
  const { name: topic } = source;
  const { opening } = missingSettings(await session.settingsOf(source), target.config);
  const { "remove.done": removesDone, ...others } = opening;
  if (removesDone === undefined) return opening;
  const lacksQueue = queues.some((one) => one.isExcluded && (one.topic ?? topic) === topic);
  // Earlier releases allowed both settings on one topic.
  const hasIndex = "index.keys" in others || settingIn(target, "index.keys") === "true";
  if (!lacksQueue && !hasIndex) return opening;
  const lost = lacksQueue ? "the jobs of a queue that is left behind" : "events from their streams";
  session.note(`${topic}: remove.done stays off, because it would delete ${lost}`);
  return others;
}

/**
 * Turns erasure on once the key index of an open copy is ready. Erasure cannot be turned off, so a
 * copy with an index that lacks it has not got this far yet.
 */
export async function applyErasure(
  session: ImportSession,
  source: SourceTopic,
  target: TargetTopic,
): Promise<void> {
  const { admin, retrier, call } = session;
  const { withErasure: set } = missingSettings(await session.settingsOf(source), target.config);
  if (set === undefined || !(await awaitKeyIndex(session, source.name))) return;
  await retrier.retry(() => admin.alterConfig(source.name, { set }, call));
}

/** Resolves to false if the operator has turned the index off. */
async function awaitKeyIndex(session: ImportSession, topic: string): Promise<boolean> {
  const { admin, retrier, call, time } = session;
  for (let isFirst = true; ; isFirst = false) {
    const { state } = await retrier.retry(() => admin.describeKeyIndex(topic, call));
    if (state === "ready" || state === "off") return state === "ready";
    if (state === "failed") {
      const problem = `the key index of ${topic} cannot be built, so it gets no erasure`;
      throw importError("INVALID_CONFIG", `${problem}: see \`strata topic describe ${topic}\``);
    }
    if (isFirst) session.note(`${topic}: erasure waits for the key index`);
    await sleep(time.timers, INDEX_POLL_MS, call.signal);
  }
}
