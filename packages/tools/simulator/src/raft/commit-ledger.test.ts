import { describe, expect, it } from "vitest";
import { PlacementHistory } from "../members/placement-history.ts";
import { CommitLedger } from "./commit-ledger.ts";

const noop = (index, term) => ({
  kind: "noop",
  index,
  term,
  baseOffset: 0,
  span: 0,
  payload: new Uint8Array(0),
});
const logOf = (...terms) => ({ firstIndex: 1, term: (index) => terms[index - 1] });

describe("leader completeness", () => {
  const ledger = new CommitLedger(0, new PlacementHistory([1, 2, 3]), () => true);
  ledger.deliver(1, noop(1, 1), 1);
  ledger.deliver(3, noop(2, 1), 4);
  // Another replica applies the same entries in a later term.
  ledger.deliver(2, noop(1, 1), 6);
  ledger.deliver(2, noop(2, 1), 6);

  it("fails for a leader without an entry that was committed up to its term", () => {
    expect(() => ledger.checkLeader(2, 3, logOf())).toThrow(/without index 1 of term 1/);
    expect(() => ledger.checkLeader(2, 4, logOf(1))).toThrow(/without index 2 of term 1/);
    expect(() => ledger.checkLeader(2, 5, logOf(1, 2))).toThrow(/without index 2 of term 1/);
  });

  it("holds for a late leader without an old entry that a later term committed", () => {
    expect(() => ledger.checkLeader(2, 3, logOf(1))).not.toThrow();
  });
});
