import { CodedError } from "@stratalog/base";
import type { ConfState, Entry, StorageApplyMessage } from "raft-ts";
import { describe, expect, it } from "vitest";
import { membershipContext } from "../core/membership-codec.ts";
import type { Frame } from "../ports/frame.ts";
import { Applier, Delivery } from "./applier.ts";

const THREE: ConfState = {
  voters: [1, 2, 3],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

function frame(index: number): Frame {
  const payload = new Uint8Array(0);
  return { kind: "command", term: 1, index, baseOffset: 0, span: 0, payload, byteLength: 40 };
}

const normal = (index: number): Entry => ({ index, term: 1, type: "normal", data: undefined });

function change(index: number, replica: number): Entry {
  const changes = [{ kind: "add-learner", replica }] as const;
  const confState = { ...THREE, learners: [replica] };
  const context = membershipContext({ confState, index, revision: 1 });
  return { index, term: 1, type: "conf-change", change: { transition: "auto", changes, context } };
}

function apply(
  appliedIndex: number,
  entries: readonly Entry[],
  refusal?: Error,
): readonly string[] {
  const notes: string[] = [];
  const applier = new Applier({
    listener: {
      onCommitted: (frames) => {
        if (refusal !== undefined) throw refusal;
        notes.push(`frames ${frames.map(({ index }) => index).join()}`);
      },
      onRole: () => {},
    },
    storage: { frameOf: ({ index }) => frame(index) },
    delivery: new Delivery(appliedIndex),
    members: { current: { confState: THREE, index: appliedIndex, revision: 1 } },
    onMembership: ({ confState, index }) => {
      notes.push(`change ${confState.learners.join()}`, `membership ${index}`);
    },
    onDelivered: () => {},
  });
  const message: StorageApplyMessage = {
    type: "storage-apply",
    from: 1,
    to: 1,
    term: 0,
    entries,
    responses: [],
  };
  const failure = applier.apply(message);
  if (failure !== undefined) notes.push(`${failure.reason}, damaged: ${failure.isDamaged}`);
  return notes;
}

describe("Applier", () => {
  it("delivers the entries before a membership change, then the change", () => {
    expect(apply(0, [normal(1), change(2, 9), normal(3)])).toEqual([
      "frames 1,2",
      "change 9",
      "membership 2",
      "frames 3",
    ]);
  });

  it("stops at an entry that the listener cannot read, and reports damage only for a damaged one", () => {
    const entries = [normal(1), change(2, 9)];
    const refusedWith = (error: Error) => () => apply(0, entries, error);
    expect(refusedWith(new CodedError("UNSUPPORTED_VERSION", "later"))()).toEqual([
      "CodedError: later, damaged: false",
    ]);
    expect(refusedWith(new CodedError("STORAGE_DAMAGED", "torn"))()).toEqual([
      "CodedError: torn, damaged: true",
    ]);
    expect(refusedWith(new RangeError("a bug"))).toThrow("a bug");
  });

  it("repeats no membership change and no delivery", () => {
    expect(apply(3, [normal(1), change(2, 9), normal(3), change(4, 8)])).toEqual([
      "frames 4",
      "change 8",
      "membership 4",
    ]);
  });
});
