import type { AssignorName, Subscription } from "@stratalog/groups";

/** The fields of a join for the assignor that a member asks for; undefined when it names none. */
export function assignorChoice(
  wanted: AssignorName | undefined,
): Pick<Subscription, "preference"> & { readonly assignor: AssignorName } {
  return { assignor: wanted ?? "uniform", preference: wanted ?? "any" };
}
