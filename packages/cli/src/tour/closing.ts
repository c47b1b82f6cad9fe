import { resolve } from "node:path";
import type { DevCluster } from "../dev/dev-cluster.ts";
import { LOOPBACK } from "../dev/dev-directory.ts";
import { DEV_DIRECTORY_NAME } from "../dev/dev-directory-name.ts";
import type { Output } from "../output/output.ts";
import { strataCommand } from "../output/strata-command.ts";
import { busiestPath } from "./step-stream.ts";
import type { TourPlan } from "./tour-context.ts";

/** Prints commands and a program to try on a cluster that keeps running after the tour. */
export function printClosing(output: Output, cluster: DevCluster, plan: TourPlan): void {
  const { clientAddresses, directory } = cluster;
  // Commands find a cluster in the default directory by themselves.
  const isUsual = directory.path === resolve(DEV_DIRECTORY_NAME);
  const brokers = isUsual ? "" : ` --brokers ${clientAddresses.join(",")}`;
  const strata = strataCommand();
  const record = `{ topic: "${plan.ordersTopic}", key: "mine", value: { hello: "world" } }`;
  const file = `'${busiestPath(plan.history.events).replaceAll("'", "'\\''")}'`;
  // Not indented: a here-document ends at a line with END alone. And not a file: lint would find it
  // in the repository.
  const text = `
The cluster is still running. Its data and logs are in ${directory.path}
See its records, groups and brokers at http://${LOOPBACK}:${cluster.plan.brokers[0]?.httpPort}/
In another terminal, in this directory:

${strata} topic list${brokers}
${strata} replay ${plan.ordersTopic} --max 5 --json${brokers}
${strata} group describe ${plan.group}${brokers}
${strata} queue peek ${plan.queue}${brokers}
${strata} stream read ${plan.historyTopic} ${file} --backwards --max 5${brokers}

or from a program:

node --input-type=module <<'END'
import { connect } from "@stratalog/client";
const log = connect({ brokers: ${JSON.stringify(clientAddresses)} });
console.log(await log.producer().send(${record}));
await log.close();
END
`;
  for (const line of text.split("\n")) output.line(line);
}
