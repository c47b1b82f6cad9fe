import { resolve } from "node:path";
import { machineClock, machineTimers } from "@stratalog/base";
import { type BrokerConfig, loadBrokerConfig } from "@stratalog/broker";
import type { HttpGateway } from "@stratalog/http-api";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { noteWait } from "../output/note-wait.ts";
import type { Output } from "../output/output.ts";
import { STRATA } from "../output/strata-command.ts";
import { formatTable } from "../output/table.ts";
import { brokerCommandLine } from "../dev-cluster/broker-command-line.ts";
import { describeEnd, type ProcessEnd } from "../dev-cluster/broker-process.ts";
import { chosenPorts } from "../dev-cluster/chosen-ports.ts";
import { prepareApply } from "./dev-apply.ts";
import { archiveFlags, createArchiveDirectory } from "./dev-archive.ts";
import { DevCluster } from "../dev-cluster/dev-cluster.ts";
import {
  type ClusterPlan,
  DevDirectory,
  gatewayUrlOf,
  LOOPBACK,
} from "../dev-cluster/dev-directory.ts";
import { DEV_DIRECTORY_NAME } from "../dev-cluster/dev-directory-name.ts";
import { claimUsualPorts, describeMovedPorts } from "../dev-cluster/port-plan.ts";
import { findRunning } from "../dev-cluster/run-claim.ts";
import type { DevCommandOptions } from "./dev-options.ts";

/**
 * Runs `strata dev`: starts a local cluster and, with `--tour`, a demonstration that checks its own
 * results. Resolves to the exit code.
 */
export async function runDev(options: DevCommandOptions, context: CliContext): Promise<number> {
  const { output } = context;
  const startMs = machineClock.monotonicMs();
  const directory = new DevDirectory(options.data);
  const apply = await prepareApply(options, context);
  const logs = directory.logPath(1).replace(/1(?=\.log$)/, "*");
  const text = (): string => `Waiting for the brokers to start; their logs are ${logs}`;
  const running = await findRunning(directory).finally(noteWait(output, { text }, machineTimers));
  if (running !== undefined) {
    printRunning(output, directory, running);
    const applied = await apply(running.plan);
    // With `--exit` the exit code is the verdict of the tour, which did not run.
    return options.exit === true ? EXIT.error : applied;
  }
  const settings = [...archiveFlags(options), ...options.set];
  const { webConsole, listeners } = checkSettings(options.data, settings, output);
  const tour = options.tour === true ? await import("../tour/run-tour.ts") : undefined;
  const history = await tour?.loadHistory(options.events);
  if (options.archive !== undefined) await createArchiveDirectory(options.archive);
  let isUp = false;
  const endWait = noteWait(output, { text }, machineTimers);
  const avoidsUsualPorts = !(await claimUsualPorts());
  const cluster = await DevCluster.start({
    directory,
    brokerCount: options.brokers,
    avoidsUsualPorts,
    program: { args: [STRATA, "broker"], settings },
    signal: context.signal,
    // The gateway's code loads while the brokers start. The second call reports a failure.
    onSpawned: () => {
      if (options.http) loadGateway().catch(() => {});
    },
    onUnexpectedEnd: (id, end) => {
      // Until the cluster is up, `DevCluster.start` reports the failure by rejecting.
      if (isUp) output.note(unexpectedEnd(directory, { id, end, settings }));
    },
    onDecommissioned: (id) =>
      output.note(`broker ${id} was decommissioned; ${directory.dataPath(id)} can be deleted`),
  }).finally(endWait);
  isUp = true;
  if (webConsole !== undefined) output.note(consoleLine(cluster.plan));
  const movedPorts = describeMovedPorts(cluster.plan, chosenPorts(settings));
  if (movedPorts !== undefined) output.note(movedPorts);
  const onForce = (): void => void cluster.killAll();
  context.force.addEventListener("abort", onForce, { once: true });
  let gateway: HttpGateway | undefined;
  try {
    // It listens only now, so that it cannot take a port that --set has chosen for a broker.
    if (options.http) {
      const input = { cluster, options, listener: listeners.client, avoidsUsualPorts };
      gateway = await (await loadGateway()).startDevGateway(input, output);
    }
    if (gateway === undefined) await cluster.recordGateway(undefined);
    printGateway(output, cluster.plan);
    let exitCode = await apply(cluster.plan);
    if (exitCode !== EXIT.ok) return exitCode;
    if (tour !== undefined && history !== undefined) {
      const stays = options.exit !== true;
      exitCode = await tour.runTour({ cluster, history, context, startMs, stays });
    } else {
      output.note(`Cluster up over ${directory.path}`);
      output.note(planTable(cluster.plan, (id) => cluster.pidOf(id)));
      printAddresses(output, directory, cluster.plan);
    }
    if (options.exit !== true && !context.signal.aborted) {
      output.note("Ctrl-C stops the cluster.");
      await aborted(context.signal);
    } else if (context.signal.aborted) exitCode = EXIT.interrupted;
    return exitCode;
  } finally {
    await stopCluster(cluster, gateway, output);
  }
}

function loadGateway() {
  return import("./dev-gateway.ts");
}

/** Validates the input before the cluster starts, with the listeners that its brokers will have. */
function checkSettings(data: string, settings: readonly string[], output: Output): BrokerConfig {
  const flags = ["node.id=1", `data.dir=${data}`, "listeners.kafka.port=0", ...settings];
  const config = loadBrokerConfig({ flags });
  for (const warning of config.warnings) output.note(warning);
  return config;
}

function unexpectedEnd(
  directory: DevDirectory,
  { id, end, settings }: { id: number; end: ProcessEnd; settings: readonly string[] },
): string {
  return (
    `broker ${id} stopped unexpectedly${describeEnd(end)}; its log: ${directory.logPath(id)}\n` +
    "To start it again, in another terminal, in this directory:\n" +
    brokerCommandLine(directory, id, settings)
  );
}

function printRunning(
  output: Output,
  directory: DevDirectory,
  { plan, run }: NonNullable<Awaited<ReturnType<typeof findRunning>>>,
): void {
  output.note(consoleLine(plan));
  printGateway(output, plan);
  output.note(`A cluster is running in ${directory.path} (process ${run.supervisorPid}).`);
  output.note(planTable(plan, (id) => run.brokers.find((broker) => broker.id === id)?.pid));
  printAddresses(output, directory, plan);
}

function printGateway(output: Output, plan: ClusterPlan): void {
  const url = gatewayUrlOf(plan);
  if (url !== undefined) output.note(`HTTP API: ${url}`);
}

async function stopCluster(
  cluster: DevCluster,
  gateway: HttpGateway | undefined,
  output: Output,
): Promise<void> {
  output.note("Stopping the brokers ...");
  // The gateway's last writes need the brokers.
  await gateway?.stop();
  await cluster.stop();
  for (const { id } of await cluster.startedByHand()) {
    output.note(
      `Broker ${id} was started by hand and is still running. Press Ctrl-C in its terminal ` +
        "to stop it.",
    );
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

/** Prints the addresses, unless the cluster is in the default directory, where commands find it. */
function printAddresses(output: Output, directory: DevDirectory, plan: ClusterPlan): void {
  if (directory.path === resolve(DEV_DIRECTORY_NAME)) return;
  const addresses = plan.brokers.map(({ clientPort }) => `${LOOPBACK}:${clientPort}`);
  output.note(`For commands in another terminal:\nexport STRATALOG_BROKERS=${addresses.join(",")}`);
}

function consoleLine({ brokers }: ClusterPlan): string {
  return `Console: http://${LOOPBACK}:${brokers[0]?.httpPort}/`;
}

function planTable(plan: ClusterPlan, pidOf: (id: number) => number | undefined): string {
  const rows = plan.brokers.map(({ id, clientPort, kafkaPort, peerPort, httpPort }) => [
    id,
    pidOf(id) ?? "-",
    `${LOOPBACK}:${clientPort}`,
    kafkaPort === undefined ? "-" : `${LOOPBACK}:${kafkaPort}`,
    `${LOOPBACK}:${peerPort}`,
    `http://${LOOPBACK}:${httpPort}/metrics`,
  ]);
  return formatTable(["broker", "process", "clients", "Kafka clients", "peers", "http"], rows);
}
