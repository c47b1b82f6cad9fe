import {
  type FileEvent,
  FileTreeFold,
  formatTree,
  type History,
  treeDifferences,
  type TreeMark,
} from "@stratalog/cli";
import {
  json,
  MemorySnapshotStore,
  partitionOfKey,
  type ReplayPoint,
  type Stratalog,
} from "@stratalog/client";

const encoder = new TextEncoder();

/** Stores a history keyed by path, each event at its commit's time. */
export async function importHistory(
  log: Stratalog,
  history: History,
  place: {
    readonly topic: string;
    readonly partitions: number;
    readonly config?: Record<string, string>;
  },
): Promise<void> {
  const { topic, ...settings } = place;
  await log.admin().createTopic({ name: topic, ...settings });
  await using producer = log.producer();
  for (const event of history.events) {
    const record = { topic, key: event.path, value: event, timestamp: event.time };
    // The producer's memory is bounded: it says when to wait.
    const backpressure = producer.enqueue(record);
    if (backpressure !== undefined) await backpressure;
  }
  await producer.flush();
}

/** Where each partition stands after the first `endSeq` events. */
function offsetsAt(history: History, endSeq: number, partitions: number): ReplayPoint {
  const offsets: Record<number, number> = {};
  for (let partition = 0; partition < partitions; partition++) offsets[partition] = 0;
  for (const event of history.events.slice(0, endSeq)) {
    const partition = partitionOfKey(encoder.encode(event.path), partitions);
    offsets[partition] = (offsets[partition] ?? 0) + 1;
  }
  return { offsets };
}

async function replayedTree(
  log: Stratalog,
  topic: string,
  to: ReplayPoint | "end",
): Promise<string> {
  const fold = new FileTreeFold(Number.MAX_SAFE_INTEGER);
  const value = json<FileEvent>();
  for await (const batch of log.replay({ topic, to, value }).batches()) {
    for (const record of batch) if (record.value !== null) fold.apply(record.value);
  }
  return formatTree(fold.tree);
}

type File = { readonly mode: string; readonly blob: string };

/** A view of the files up to a mark, gone on from the snapshot of the mark before. */
async function resumedTree(
  log: Stratalog,
  options: {
    readonly topic: string;
    readonly to: ReplayPoint;
    readonly store: MemorySnapshotStore;
  },
): Promise<{ readonly tree: string; readonly foldedCount: number }> {
  const view = await log.materialize<File, string, FileEvent>({
    ...options,
    name: "tree",
    value: json<FileEvent>(),
    fold: (_file, record) => {
      const { mode, blob } = record.value ?? {};
      return mode === undefined || blob === undefined ? undefined : { mode, blob };
    },
  });
  return { tree: formatTree(new Map(view)), foldedCount: view.foldedCount };
}

/**
 * Stores a history whose marks are git's trees, and gives what differs at each mark when it is replayed there by
 * offset and by time, and folded by a view that was resumed from the mark before.
 */
export async function historyDifferences(
  log: Stratalog,
  history: History,
  partitions: number,
): Promise<readonly string[]> {
  const topic = `${history.name}-${partitions}`;
  await importHistory(log, history, { topic, partitions });
  const store = new MemorySnapshotStore();
  const found: string[] = [];
  const compare = (mark: TreeMark, way: string, tree: string): void => {
    const lines = treeDifferences(mark.tree, tree);
    found.push(...lines.map((line) => `${mark.source} ${way}: ${line}`));
  };
  let before = 0;
  for (const mark of history.marks) {
    const to = offsetsAt(history, mark.endSeq, partitions);
    compare(mark, "by offset", await replayedTree(log, topic, to));
    const timestamp = history.events[mark.endSeq]?.time;
    const toTime = timestamp === undefined ? ("end" as const) : { timestamp };
    compare(mark, "by time", await replayedTree(log, topic, toTime));
    const resumed = await resumedTree(log, { topic, to, store });
    compare(mark, "by a resumed view", resumed.tree);
    const newCount = mark.endSeq - before;
    if (resumed.foldedCount !== newCount) {
      found.push(
        `${mark.source}: a resumed view folds ${resumed.foldedCount} of ${newCount} events`,
      );
    }
    before = mark.endSeq;
  }
  return found;
}
