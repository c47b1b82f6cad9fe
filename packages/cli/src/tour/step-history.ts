import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { machineClock, present } from "@stratalog/base";
import { decodeFileEvent, encodeFileEvent } from "../history/file-event.ts";
import { FileTreeFold, formatTree, treeDifferences } from "../history/file-tree.ts";
import { keyOf } from "../history/history.ts";
import { formatCount, formatDuration, formatRate } from "../output/figures.ts";
import { SendWindow } from "./send-window.ts";
import type { TourContext } from "./tour-context.ts";

/**
 * Step 7: sends a repository's file changes as records keyed by path, rebuilds the file tree from a
 * replay, and compares it with git's tree.
 */
export async function stepHistory(context: TourContext): Promise<void> {
  const { log, plan, report } = context;
  const { history } = plan;
  report.step(`real history: ${formatCount(history.events.length)} file changes, keyed by path`);
  report.print(`from ${history.source}`);
  await log.admin().createTopic({ name: plan.historyTopic, partitions: plan.partitionCount });
  const startMs = machineClock.monotonicMs();
  await importHistory(context);
  const durationMs = machineClock.monotonicMs() - startMs;
  const rate = formatRate(history.events.length, durationMs);
  report.print(`imported in ${formatDuration(durationMs)} (${rate})`);

  // A mark is git's tree after the first `endSeq` changes; a fold rebuilds a tree from as many
  // changes. There is one fold for each mark, and one for the whole history.
  const ends = new Set([...history.marks.map(({ endSeq }) => endSeq), history.events.length]);
  const folds = [...ends].map((endSeq) => new FileTreeFold(endSeq));
  let count = 0;
  for await (const { value } of log.replay({ topic: plan.historyTopic })) {
    const event = decodeFileEvent(present(value, "value"));
    for (const fold of folds) fold.apply(event);
    count += 1;
    if (count % 5000 === 0) report.progress(`${formatCount(count)} changes replayed`);
  }
  const lost = count === history.events.length ? [] : [`${count} changes came back`];
  report.check(`all ${formatCount(history.events.length)} changes are replayed, once`, lost);
  for (const fold of folds) await compareFold(context, fold);
}

async function compareFold(context: TourContext, fold: FileTreeFold): Promise<void> {
  const { plan, report } = context;
  const actual = formatTree(fold.tree);
  const path = join(plan.treeFolder, `tree-at-${fold.endSeq}.tsv`);
  await writeFile(path, actual);
  const mark = plan.history.marks.find(({ endSeq }) => endSeq === fold.endSeq);
  if (mark === undefined) {
    report.print(
      `no tree to compare with after ${formatCount(fold.endSeq)} changes; ours: ${path}`,
    );
    return;
  }
  const what = `${formatCount(fold.tree.size)} files after ${formatCount(fold.endSeq)} changes`;
  report.check(`${what} match ${mark.source}`, treeDifferences(mark.tree, actual));
  report.print(`the fold: ${path}`);
}

/** Sends every change in order and resolves when all are acknowledged. */
async function importHistory(context: TourContext): Promise<void> {
  const { plan, report } = context;
  const { events } = plan.history;
  const window = new SendWindow(context);
  const onProgress = (): void => {
    const total = formatCount(events.length);
    report.progress(`${formatCount(window.ackedCount)} of ${total} acknowledged`);
  };
  for (let next = 0; next < events.length;) {
    const end = Math.min(events.length, next + window.room);
    for (const event of events.slice(next, end)) {
      window.send({
        topic: plan.historyTopic,
        key: keyOf(event),
        value: encodeFileEvent(event),
        timestamp: event.time,
      });
    }
    next = end;
    onProgress();
    await window.waitForRoom();
  }
  await window.settle(onProgress);
}
