import { machineClock } from "@stratalog/base";
import { bytes } from "@stratalog/client";
import { decodeFileEvent, type FileEvent } from "../history/file-event.ts";
import { formatCount, formatCounted, formatDuration } from "../output/figures.ts";
import { type TourContext, until } from "./tour-context.ts";

const BUILD_MS_MAX = 120_000;
const CHANGES_SHOWN = 3;

/** Step 9: gives the history a key index, and reads the changes of one file by its key. */
export async function stepStream(context: TourContext): Promise<void> {
  const { log, plan, report } = context;
  const { historyTopic: topic, history } = plan;
  const path = busiestPath(history.events);
  report.step(`the history of one file, by its key: ${path}`);
  const startMs = machineClock.monotonicMs();
  await log.admin().alterConfig(topic, { set: { "index.keys": "true" } });
  await until(context, { what: "the key index", timeoutMs: BUILD_MS_MAX }, async () => {
    const { state, fraction } = await log.admin().describeKeyIndex(topic);
    report.progress(`${Math.floor(fraction * 100)}% indexed`);
    return state === "ready" ? true : undefined;
  });
  const readyMs = machineClock.monotonicMs();
  report.print(`the key index of ${topic} was built in ${formatDuration(readyMs - startMs)}`);

  await using files = log.stream({ topic, value: bytes });
  const changes = (await files.read(path)).events.map(decodeFileEvent);
  const took = formatDuration(machineClock.monotonicMs() - readyMs);
  const all = formatCounted(history.events.length, "change");
  report.print(`${formatCount(changes.length)} of ${all} read in ${took}; the newest:`);
  for (const { time, commit, type } of changes.slice(-CHANGES_SHOWN)) {
    report.print(`${new Date(time).toISOString().slice(0, 10)}  ${commit.slice(0, 8)}  ${type}`);
  }
  const wanted = history.events.filter((event) => event.path === path);
  const [found, expected] = [changes, wanted].map((list) => list.map(({ seq }) => seq).join());
  report.check(
    "the key has every change of that file, in order, and no other",
    found === expected ? [] : [`changes ${found} came back`, `changes ${expected} were sent`],
  );
}

/** The file with the most changes. */
export function busiestPath(events: readonly FileEvent[]): string {
  const counts = new Map<string, number>();
  for (const { path } of events) counts.set(path, (counts.get(path) ?? 0) + 1);
  const [busiest] = [...counts].toSorted(([, a], [, b]) => b - a);
  return busiest?.[0] ?? "README.md";
}
