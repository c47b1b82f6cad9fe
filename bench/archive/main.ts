/**
 * What an archive costs and gives: `npm run bench -- archive`. Three brokers and SeaweedFS, with a
 * delay before each request. It takes about four minutes, and needs Linux and temporary space for
 * twice the partition. bench/README.md has the method.
 *
 *   --mib 10240    size of the partition that is filled, moved and replayed
 *   --rounds 6     pairs of rounds for the producers' latency
 *   --delay-ms 30  added to each request to the store
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { needsS3Server, S3Server } from "../../test/kit/outside/s3-server.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { measureLongHistory } from "./long-history.ts";
import { measureProducers } from "./producers.ts";

const options = toolOptions({ mib: 10_240, rounds: 6, "delay-ms": 30 });

const { isMet, reason } = needsS3Server("the benchmark");
if (!isMet) throw new Error(reason);
console.log(describeMachine(machine()));
await using server = await S3Server.start();
const proxyArguments = [server.endpoint, String(options["delay-ms"])];
const proxy = fork(join(import.meta.dirname, "proxy-process.ts"), proxyArguments);
try {
  const [endpoint] = await once(proxy, "message");
  const settings = {
    ...PRODUCTION_SETTINGS,
    ...server.settings("bench", String(endpoint)),
    "auto.replica.rebalance.enable": "false",
  };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses });
  if (options.rounds > 0) await measureProducers(log, options.rounds);
  if (options.mib > 0) await measureLongHistory(cluster, log, options.mib);
} finally {
  proxy.disconnect();
}
