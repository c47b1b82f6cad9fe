import { GrantIndex, grantText } from "@stratalog/access";
import type { Stratalog } from "@stratalog/client";
import { type PlanStep, type Problem, subjectOf } from "@stratalog/cluster-file";

/** Checks the user's permissions for the steps that no broker can check with a dry run yet. */
export async function missingPermissions(
  client: Stratalog,
  steps: readonly PlanStep[],
  signal: AbortSignal,
): Promise<readonly Problem[]> {
  const unchecked = steps.filter(({ isDependent, needs }) => isDependent && needs !== undefined);
  if (unchecked.length === 0) return [];
  const { mode, user } = await client.access().describe({ signal });
  if (mode !== "enforce") return [];
  const granted = new GrantIndex((await client.access().describeUser(user, { signal })).grants);
  return unchecked.flatMap((step) =>
    (step.needs ?? [])
      .filter(({ right, resource, pattern }) => !granted.allows(right, resource, pattern))
      .map((grant): Problem => {
        const message = `${subjectOf(step)}: user ${user} needs ${grantText(grant)}`;
        return { line: step.line, code: "ACCESS_DENIED", message };
      }),
  );
}
