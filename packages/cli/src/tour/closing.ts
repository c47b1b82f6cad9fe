import { resolve } from "node:path";
import type { DevCluster } from "../dev-cluster/dev-cluster.ts";
import { gatewayUrlOf, LOOPBACK } from "../dev-cluster/dev-directory.ts";
import { DEV_DIRECTORY_NAME } from "../dev-cluster/dev-directory-name.ts";
import type { Output } from "../output/output.ts";
import { shellArgument } from "../output/shell-argument.ts";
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
  const file = shellArgument(busiestPath(plan.history.events));
  const program = [
    'import { connect } from "@stratalog/client";',
    `const log = connect({ brokers: ${JSON.stringify(clientAddresses)} });`,
    `console.log(await log.producer().send(${record}));`,
    "await log.close();",
  ];
  const api = gatewayUrlOf(cluster.plan);
  const text = `
The cluster is still running. Its data and logs are in ${directory.path}
See its records, groups and brokers at http://${LOOPBACK}:${cluster.plan.brokers[0]?.httpPort}/
${api === undefined ? "" : `Its HTTP API is at ${api}\n`}In another terminal, in this directory:

${strata} topic list${brokers}
${strata} replay ${plan.ordersTopic} --max 5 --json${brokers}
${strata} group describe ${plan.group}${brokers}
${strata} queue peek ${plan.queue}${brokers}
${strata} stream read ${plan.historyTopic} ${file} --backwards --max 5${brokers}

or from a program:

${nodeCommand(program)}
`;
  for (const line of text.split("\n")) output.line(line);
}

/** The command that runs these lines. It writes no file, which lint would find in the repository. */
function nodeCommand(lines: readonly string[]): string {
  const node = "node --input-type=module";
  // The shells of Windows have no here-documents.
  if (process.platform === "win32") return `${node} -e "${lines.join(" ").replaceAll('"', "'")}"`;
  return [`${node} <<'END'`, ...lines, "END"].join("\n");
}
