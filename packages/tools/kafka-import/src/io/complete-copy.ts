// What a copy gets besides its records and groups: its queues, and the settings that wait for its end.
import { sleep } from "@stratalog/base";
import { checkQueueName } from "@stratalog/metadata";
import { importError } from "../core/import-error.ts";
import { missingSettings } from "../core/kept-settings.ts";
import { isStratalog, type SourceQueue, type SourceTopic } from "../core/source-info.ts";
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

/** Turns on the source's settings that an open copy still lacks. */
export async function applyLastSettings(
  session: ImportSession,
  source: SourceTopic,
  queues: readonly SourceQueue[],
): Promise<void> {
  const { admin, retrier, call } = session;
  const { name: topic } = source;
  const { config } = await retrier.retry(() => admin.describeTopic(topic, call));
  const lacksQueue = queues.some((one) => one.isExcluded && (one.topic ?? topic) === topic);
  for (const { name, value } of missingSettings(await session.settingsOf(source), config)) {
    if (name === "remove.done" && lacksQueue) {
      session.note(
        `${topic}: remove.done stays off, because it would delete the jobs of a queue that is left behind`,
      );
      continue;
    }
    if (name === "erasure.ms") await awaitKeyIndex(session, topic);
    await retrier.retry(() => admin.alterConfig(topic, { set: { [name]: value } }, call));
  }
}

async function awaitKeyIndex(session: ImportSession, topic: string): Promise<void> {
  const { admin, retrier, call, time } = session;
  for (let isFirst = true; ; isFirst = false) {
    const { state } = await retrier.retry(() => admin.describeKeyIndex(topic, call));
    if (state === "ready") return;
    if (state === "failed") {
      const problem = `the key index of ${topic} cannot be built, so it gets no erasure`;
      throw importError("INVALID_CONFIG", `${problem}: see \`strata topic describe ${topic}\``);
    }
    if (isFirst) session.note(`${topic}: erasure waits for the key index`);
    await sleep(time.timers, INDEX_POLL_MS, call.signal);
  }
}
