import type { Refusal } from "@stratalog/base";

/** The response to a member's command, or its refusal. */
export type MemberOutcome<Response> = { readonly ok: true; readonly response: Response } | Refusal;

/** What is left to do for a member's command once its own records are in the draft. */
export interface CommandStep<Response> {
  /** The work on the whole group, which all commands of a batch share. */
  readonly needs: "nothing" | "reconcile" | "rebalance";
  /** Runs after that work. Returns whether it has freed partitions. */
  readonly releaseMore?: () => boolean;
  /** Runs last. */
  readonly outcome: () => MemberOutcome<Response>;
}

/** The step of a command with an empty response. */
export function plainStep(needs: CommandStep<object>["needs"]): CommandStep<Record<string, never>> {
  return { needs, outcome: () => ({ ok: true, response: {} }) };
}
