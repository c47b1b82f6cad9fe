// Where the user may mean either of two clusters, a command must not choose by itself. For example, a
// developer who has started `strata dev` expects commands to go there, but a default profile comes first.
import { CodedError } from "@stratalog/base";
import type { Command } from "commander";
import { LOOPBACK } from "../dev-cluster/dev-directory.ts";
import { devClusterAddresses } from "./cluster-address.ts";

/** The last words of the commands that only read. A new command counts as a change until it is here. */
const READING_COMMANDS = new Set([
  "check",
  "describe",
  "erasure",
  "export",
  "get",
  "health",
  "history",
  "last",
  "list",
  "peek",
  "plan",
  "read",
  "repairs",
  "replay",
  "restore-once",
  "result",
  "schedules",
  "show",
  "status",
  "verify",
  "wait",
]);

/** Whether a command, with the options that it was given, may change its cluster. */
export function mayChangeCluster(command: Command): boolean {
  const { dryRun, readOnly, group } = command.opts();
  if (dryRun === true || readOnly === true) return false;
  if (command.parent?.name() === "bench") return true;
  if (command.name() === "consume") return group !== undefined;
  return !READING_COMMANDS.has(command.name());
}

/** Rejects with INVALID_REQUEST if `strata dev` runs here, and the default profile leads elsewhere. */
export async function refuseAmbiguousCluster(
  profile: string,
  brokers: readonly string[],
): Promise<void> {
  const dev = await devClusterAddresses();
  if (dev === undefined) return;
  if (brokers.every((address) => dev.includes(numeric(address)))) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `the default profile is ${profile}, but "strata dev" runs in this directory, so nothing was ` +
      `changed; pass --profile ${profile} for the first, or --brokers ${dev[0]} for the second`,
  );
}

/**
 * Throws INVALID_REQUEST if STRATALOG_BROKERS has none of the addresses of the named profile.
 * A forgotten variable would send the command, and the profile's credentials, to another cluster.
 */
export function refuseOtherVariable(
  variable: readonly string[],
  profile: string,
  brokers: readonly string[],
): void {
  if (variable.some((address) => brokers.map(numeric).includes(numeric(address)))) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `the profile ${profile} is at ${brokers.join(",")}, but STRATALOG_BROKERS is ` +
      `${variable.join(",")}, so nothing was sent; unset the variable, or pass --brokers to use ` +
      "the profile at other addresses",
  );
}

function numeric(address: string): string {
  return address.replace(/^localhost:/, `${LOOPBACK}:`);
}
