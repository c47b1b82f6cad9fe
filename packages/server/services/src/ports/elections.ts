import type { BrokerId, GroupNumber } from "@stratalog/base";

/** Elections of preferred leaders, from any broker. */
export interface PreferredElections {
  /**
   * Asks a broker to hand groups that it leads to their preferred leaders. Resolves with those that
   * it has given up; it keeps one whose preferred leader is not ready. Rejects with a CodedError.
   */
  giveBack(
    leader: BrokerId,
    groups: readonly GroupNumber[],
    options: { readonly timeoutMs: number },
  ): Promise<readonly GroupNumber[]>;
}
