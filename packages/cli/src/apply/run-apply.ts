import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import {
  type LoadedFile,
  type PlanStep,
  stepAsJson,
  stepText,
  subjectOf,
} from "@stratalog/cluster-file";
import type { CliContext } from "../shared/cli-context.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  useClient,
} from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { applyFile } from "./apply-file.ts";
import type { PasswordLogIn } from "./password-files.ts";

/** A deployment runs the command together with the brokers, which take a while to form a cluster. */
const PATIENCE_MS = 60_000;

/** Options of `strata apply`. */
export interface ApplyCommandOptions extends FormatOptions, DryRunFlag {
  readonly yes?: boolean;
}

/** Applies a file and prints the changes. Resolves to the exit code. */
export async function runApply(
  file: LoadedFile,
  options: ApplyCommandOptions,
  context: CliContext,
): Promise<number> {
  const { output } = context;
  const { dryRun = false, yes = false, requestTimeout = PATIENCE_MS } = options;
  const steps: PlanStep[] = [];
  const onPlanned = (step: PlanStep): void => {
    options.notice?.show();
    steps.push(step);
    if (options.output !== "json") output.line(stepText(step));
  };
  const { notice: _notice, ...connection } = options;
  // The password does not cross the network, and the connection is no less safe than the command's own.
  const logIn: PasswordLogIn = (user, password) =>
    useClient(
      {
        ...connection,
        requestTimeout,
        logger: silentLogger,
        auth: { user, password, insecure: true },
      },
      (client) => client.access().describe({ signal: context.signal }),
    );
  const apply = (client: Stratalog) =>
    applyFile(client, file, { dryRun, yes, patienceMs: requestTimeout, logIn, onPlanned }, context);
  const state = await useClient({ ...options, requestTimeout }, apply).catch((error: unknown) => {
    if (context.signal.aborted) output.note("interrupted; run the command again to finish");
    throw error;
  });
  const losing = steps.filter(({ losses = [] }) => losses.length > 0);
  if (options.output === "json") {
    const result = { state, needsYes: losing.length > 0, changes: steps.map(stepAsJson) };
    output.line(JSON.stringify({ ...result, dryRun: options.dryRun }, undefined, 2));
  }
  if (state === "unconfirmed") {
    for (const step of losing) {
      for (const { line, value } of step.losses ?? []) {
        output.note(`${file.name}:${line}: ${subjectOf(step)}: ${value}`);
      }
    }
    output.note("error: the file was not applied; confirm with --yes");
    return EXIT.usage;
  }
  const count = formatCounted(steps.length, "change");
  if (steps.length === 0) output.note(`no changes: the cluster matches ${file.name}`);
  else if (!dryRun) output.note(`applied ${count}`);
  else output.note(`would apply ${count}${losing.length > 0 ? '; those with "!" need --yes' : ""}`);
  if (dryRun) output.note(DRY_RUN_NOTE);
  else if (steps.some(({ call }) => call.type === "alterReplicationFactor")) {
    output.note(
      "the replicas change in the background; `strata cluster repairs` shows the progress",
    );
  }
  return EXIT.ok;
}
