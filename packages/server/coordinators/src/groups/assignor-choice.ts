import type { AssignorName, Subscription } from "@stratalog/groups";
import { LEVEL } from "@stratalog/metadata";

/** The fields of a join for the assignor that a member asks for; undefined when it names none. */
export function assignorChoice(
  wanted: AssignorName | undefined,
  featureLevel: number,
): Pick<Subscription, "preference"> & { readonly assignor: AssignorName } {
  const assignor = wanted ?? "uniform";
  if (featureLevel < LEVEL.groupPreferences) return { assignor };
  return { assignor, preference: wanted ?? "any" };
}
