import { machineTime } from "@stratalog/base";
import type { Admin, Repair } from "@stratalog/client";
import type { ChangeOptions } from "../shared/change-options.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { awaitGoal, type Goal, type WaitEnd } from "./await-goal.ts";
import { repairsTable } from "./repairs-text.ts";

/** Options of the calls that begin a change. */
export interface ChangeCall {
  readonly signal: AbortSignal;
  readonly validateOnly: boolean;
}

/** A change that the cluster has accepted, or would accept. */
export interface AcceptedChange {
  /** What happens, for people. */
  readonly text: string;
  /** The same for `--json`. */
  readonly json: object;
  /** Why the change may be unwise. A check that found nothing leaves undefined. */
  readonly warnings?: readonly (string | undefined)[];
  /** Absent when there is nothing to wait for. */
  readonly goal?: Goal;
}

interface ChangeEnd {
  readonly state: WaitEnd["state"] | "dry-run" | "started";
  readonly repairs: readonly Repair[];
}

const GOES_ON = "the change continues in the cluster; `strata cluster repairs` shows its progress";
const ENDS = {
  done: { exitCode: EXIT.ok, text: undefined },
  "dry-run": { exitCode: EXIT.ok, text: "dry run: nothing was changed" },
  started: { exitCode: EXIT.ok, text: GOES_ON },
  interrupted: { exitCode: EXIT.interrupted, text: GOES_ON },
  blocked: {
    exitCode: EXIT.unhealthy,
    text: "the remaining moves are blocked, and resume automatically once the cause is fixed:",
  },
  superseded: {
    exitCode: EXIT.conflict,
    text: "the change was cancelled, or replaced by another one",
  },
} as const;

/** Runs a command that changes replicas: begins the change, waits for it, and prints its end. */
export async function runChange(
  options: ChangeOptions,
  context: CliContext,
  begin: (admin: Admin, call: ChangeCall) => Promise<AcceptedChange>,
): Promise<void> {
  const { output, signal } = context;
  const validateOnly = options.dryRun === true;
  await useClient(options, async (client) => {
    const admin = client.admin();
    const { text, json, warnings = [], goal } = await begin(admin, { signal, validateOnly });
    options.notice?.show();
    if (options.output === "table") output.line(text);
    for (const warning of warnings.filter(Boolean)) output.note(`warning: ${warning}`);
    const finish = async (): Promise<ChangeEnd> => {
      if (validateOnly) return { state: "dry-run", repairs: [] };
      if (goal === undefined) return { state: "done", repairs: [] };
      if (!options.wait) return { state: "started", repairs: [] };
      output.note("Ctrl-C stops waiting, but the change continues.");
      return awaitGoal(goal, { ...machineTime, admin, output, signal });
    };
    const { state, repairs } = await finish();
    context.setExitCode(ENDS[state].exitCode);
    if (options.output === "json") {
      const left = state === "done" ? [] : repairs;
      return output.line(JSON.stringify({ state, ...json, left }, undefined, 2));
    }
    const lastLine = ENDS[state].text ?? goal?.text;
    if (lastLine !== undefined) output.line(lastLine);
    if (state === "blocked") output.line(repairsTable(repairs));
  });
}
