// What the commands for users, permissions, tokens and quotas share.
import { ANONYMOUS_USER } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import type { AccessActivity, AccessAdmin, UserDescription } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  useClient,
} from "../shared/client-command.ts";

/** Runs an action on the cluster's access control. */
export function useAccess<T>(
  options: FormatOptions,
  action: (access: AccessAdmin) => Promise<T>,
): Promise<T> {
  return useClient(options, (client) => action(client.access()));
}

/** Prints `json` with `-o json`, and else the lines. */
export function printResult(
  { output }: CliContext,
  options: FormatOptions,
  json: unknown,
  lines: readonly string[],
): void {
  if (options.output === "json") output.line(JSON.stringify(json, undefined, 2));
  else for (const line of lines) output.line(line);
}

/** Prints the result of a change. A dry run is marked as such, in JSON by `dryRun: true`. */
export function printChange(
  context: CliContext,
  options: FormatOptions & DryRunFlag,
  json: object,
  lines: readonly string[],
): void {
  const { dryRun } = options;
  printResult(context, options, { ...json, dryRun }, lines);
  if (dryRun === true) context.output.note(DRY_RUN_NOTE);
}

/** Describes a user. The cluster has `anonymous` only once it got a right or a quota. */
export async function findUser(
  access: AccessAdmin,
  name: string | undefined,
  context: CliContext,
): Promise<UserDescription> {
  try {
    return await access.describeUser(name, { signal: context.signal });
  } catch (error) {
    if (name !== ANONYMOUS_USER || CodedError.from(error).code !== "USER_NOT_FOUND") throw error;
    return { name, isEnabled: true, mechanisms: [], grants: [], tokens: [], quota: {} };
  }
}

/** Warns of brokers whose part of a report is missing. */
export function noteSilent({ output }: CliContext, { silentBrokers }: AccessActivity): void {
  for (const { brokerId, reason } of silentBrokers) {
    output.note(`strata: broker ${brokerId} is missing from this report: ${reason}`);
  }
}

/** A time in UTC, to the second. */
export function timeText(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");
}
