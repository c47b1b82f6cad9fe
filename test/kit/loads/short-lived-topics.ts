import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { mapConcurrently } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";

/** As many tests as a runner with eight workers has in progress. */
const TESTS = { concurrency: 8 };

/** Does what a test suite does: it creates each topic, writes a few records to it, and deletes it. */
export async function useShortLivedTopics(log: Stratalog, names: readonly string[]): Promise<void> {
  await using producer = log.producer();
  await mapConcurrently(names, TESTS, async (topic) => {
    await log.admin().createTopic({ name: topic });
    const records = ["ann", "bob", "cleo"].map((key) => ({ key, value: topic.padEnd(100) }));
    await producer.sendBatch({ topic, records });
    await log.admin().deleteTopic(topic);
  });
}

/** The files below a folder, and the disk space that they take. */
export async function filesOf(
  root: string,
): Promise<{ readonly count: number; readonly diskBytes: number }> {
  let [count, diskBytes] = [0, 0];
  for (const name of await readdir(root)) {
    // The broker may remove a file or a folder at any time.
    const found = await stat(join(root, name)).catch(() => undefined);
    if (found === undefined) continue;
    const inside = found.isDirectory()
      ? await filesOf(join(root, name)).catch(() => undefined)
      : { count: 1, diskBytes: 0 };
    count += inside?.count ?? 0;
    diskBytes += 512 * found.blocks + (inside?.diskBytes ?? 0);
  }
  return { count, diskBytes };
}
