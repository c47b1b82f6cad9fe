import type { Operation } from "@stratalog/access";
import type { Stratalog } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";

/** The operations that a user needs on a name for a list to show it. */
const NEEDS_OF_LIST = {
  topics: ["describeTopic"],
  groups: ["describeGroup"],
  queues: ["describeQueue", "describeTopic"],
  "topics and queues": ["describeQueue", "describeTopic"],
  transactions: ["describeTransaction"],
} as const satisfies Record<string, readonly Operation[]>;

/**
 * Says that a list may be incomplete, unless the user may see every name with the prefix. The note
 * follows from the permissions alone, so it does not tell whether anything is hidden. Resolves with
 * whether it was printed.
 */
export async function noteLimitedList(
  client: Stratalog,
  {
    things,
    prefix = "",
  }: { readonly things: keyof typeof NEEDS_OF_LIST; readonly prefix?: string | undefined },
  { output, signal }: CliContext,
): Promise<boolean> {
  const { permissionsOf } = await import("./permissions-of.ts");
  const permissions = await permissionsOf(client, signal);
  if (NEEDS_OF_LIST[things].every((need) => permissions.allows(need, `${prefix}*`))) return false;
  output.note(
    `strata: the list has only the ${things} that user ${permissions.user} has permission to see`,
  );
  return true;
}
