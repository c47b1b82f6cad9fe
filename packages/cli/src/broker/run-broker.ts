import { totalmem } from "node:os";
import { CodedError, type LogFields, machineTimers, sleep } from "@stratalog/base";
import {
  type Broker,
  type BrokerConfig,
  checkCertificates,
  checkDirectory,
  checkUpgrade,
  configReference,
  EXIT_FATAL,
  isDecommissioned,
  loadBrokerConfig,
  nodeEnvironment,
  readConfigFile,
  readMemoryLimit,
  startBroker,
} from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import { whenStopAsked } from "../shared/when-aborted.ts";
import { clientWarnings } from "../output/client-warnings.ts";
import { errorLine } from "../output/error-line.ts";
import { EXIT } from "../output/exit-codes.ts";
import { diskFailure } from "./disk-failure.ts";
import { informHealthCheck } from "./inform-health-check.ts";
import { keepMemoryLow } from "./process-memory.ts";

/** Added to the broker's own limit for a graceful stop, in case the stop hangs. */
const STOP_GRACE_MS = 2000;

/** Options of `strata broker`. */
export interface BrokerCommandOptions {
  readonly config?: string;
  readonly set: readonly string[];
  readonly insecure?: boolean;
  readonly check?: boolean;
  readonly settings?: boolean;
}

/** Runs `strata broker` and resolves to its exit code. */
export async function runBroker(
  options: BrokerCommandOptions,
  context: CliContext,
): Promise<number> {
  if (options.settings === true) {
    context.output.line(configReference());
    return EXIT.ok;
  }
  const config = loadBrokerConfig({
    ...(options.config === undefined ? {} : { file: await readConfigFile(options.config) }),
    environment: process.env,
    memoryLimitBytes: readMemoryLimit(),
    // Node gives 0 if it cannot find out.
    machineMemoryBytes: totalmem() || undefined,
    // The last flag wins, so --set can override --insecure.
    flags: [...(options.insecure === true ? ["insecure=true"] : []), ...options.set],
  });
  if (options.check === true) {
    for (const warning of config.warnings) clientWarnings.warn({}, warning);
    checkCertificates(config, { ...clientWarnings, warn: warnWithProblems });
    const files = nodeEnvironment(config, { logger: clientWarnings });
    if (config.access.oauth !== undefined) files.openTokenIssuer(config.access.oauth);
    for (const warning of await checkDirectory(files, config)) clientWarnings.warn({}, warning);
    context.output.line(`the settings of broker ${config.nodeId} are valid`);
    return EXIT.ok;
  }
  const stopAsked = whenStopAsked(context);
  const environment = nodeEnvironment(config);
  for (const warning of config.warnings) environment.logger.warn({}, warning);
  await checkUpgrade(environment, config);
  const starting = startBroker(environment, config);
  let broker: Broker | undefined;
  try {
    broker = await Promise.race([starting, stopAsked]);
  } catch (error) {
    // Supervisors start a broker again after every exit code but 0.
    if (isDecommissioned(error)) {
      context.output.note(CodedError.from(error).message);
      return EXIT.ok;
    }
    const failure = diskFailure(error);
    if (failure === undefined) throw error;
    context.output.note(errorLine(failure));
    return EXIT_FATAL;
  }
  // A stop during the start ends the process at once: recovery is the same as after a crash.
  if (broker === undefined) return EXIT.ok;
  await informHealthCheck(config.listeners.http, broker.ports.http, environment.logger);
  // Not part of `startBroker`: a program that embeds a broker manages its own heap.
  const stopKeeping = keepMemoryLow();
  await Promise.race([stopAsked, broker.decommissioned]);
  stopKeeping();
  return stopWithin(broker, config, context);
}

/** Stops the broker and resolves to the exit code. Gives up at a timeout or a second Ctrl-C. */
async function stopWithin(
  broker: Broker,
  config: BrokerConfig,
  context: CliContext,
): Promise<number> {
  const limitMs = config.limits.shutdownTimeoutMs + STOP_GRACE_MS;
  const isStopped = await Promise.race([
    broker.stop().then(() => true),
    sleep(machineTimers, limitMs).then(() => false),
    new Promise<boolean>((resolve) => {
      context.force.addEventListener("abort", () => resolve(false), { once: true });
    }),
  ]);
  if (isStopped) return EXIT.ok;
  context.output.note("the broker was killed before it had stopped gracefully");
  return EXIT.error;
}

/** A warning about a certificate has its file and the reasons in fields, which a terminal lacks. */
function warnWithProblems({ certFile, problems }: LogFields, message: string): void {
  const reasons = Array.isArray(problems) ? ` (${String(certFile)}): ${problems.join("; ")}` : "";
  clientWarnings.warn({}, message + reasons);
}
