/**
 * Stores the histories of other projects and compares every replay with git's trees:
 * `npm run lab -- history-replay [FILE...]`. A file has one event a line, as JSON, and its trees
 * beside it. The default is Stratalog's own history. Each goes through 1, 3 and 48 partitions. Exit
 * code 1 when a tree differs.
 */
import { readBundledHistory, readEventFile } from "@stratalog/cli";
import { startTestCluster } from "@stratalog/testing";
import { toolOptions } from "../../scripts/tool-options.ts";
import { historyDifferences } from "../../test/kit/observers/history-differences.ts";

const { words: files } = toolOptions({}, Number.POSITIVE_INFINITY);
const cluster = await startTestCluster();
const log = cluster.connect();
let differenceCount = 0;
for (const file of files.length > 0 ? files : [undefined]) {
  const history = await (file === undefined ? readBundledHistory() : readEventFile(file));
  for (const partitions of [1, 3, 48]) {
    const differences = await historyDifferences(log, history, partitions);
    differenceCount += differences.length;
    const marks = `${history.events.length} events, ${history.marks.length} trees`;
    console.log(
      `${file ?? "Stratalog"} through ${partitions}: ${marks}, ${differences.length} differences`,
    );
    for (const line of differences.slice(0, 20)) console.log(`WRONG  ${line}`);
  }
}
await log.close();
await cluster.stop();
process.exitCode = differenceCount === 0 ? 0 : 1;
