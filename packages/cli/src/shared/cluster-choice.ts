// A developer who has started `strata dev` expects commands to go there, but a default profile comes
// first. So a command that changes something must not choose between the two by itself.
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
  if (brokers.every((address) => dev.includes(address.replace(/^localhost:/, `${LOOPBACK}:`))))
    return;
  throw new CodedError(
    "INVALID_REQUEST",
    `the default profile is ${profile}, but "strata dev" runs in this directory, so nothing was ` +
      `changed; pass --profile ${profile} for the first, or --brokers ${dev[0]} for the second`,
  );
}
