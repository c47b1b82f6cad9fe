/**
 * Lives through random histories of whole brokers in simulated time: `npm run lab --
 * cluster-histories [--seeds N] [--from S]`. Brokers join, leave and are replaced, factors change
 * and replicas move, amid power cuts, pauses, cut links and retention. Exit code 1 when a record or
 * a committed offset is lost, the cluster does not become whole, or something is left over.
 */
import { toolOptions } from "../../scripts/tool-options.ts";
import { runClusterHistory } from "../../test/kit/simulation/cluster-history.ts";

const { seeds, from } = toolOptions({ seeds: 100, from: 1 });
let failedCount = 0;
for (let seed = from; seed < from + seeds; seed++) {
  try {
    await runClusterHistory(seed);
  } catch (error) {
    failedCount++;
    console.error(String(error));
    console.log(`FAILED: npm run lab -- cluster-histories --from ${seed} --seeds 1`);
  }
}
console.log(`${seeds - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount > 0 ? 1 : 0;
