import type { StatesBasis } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type InputFacts, judgeStates, NO_STATES, type StatesPosition } from "./states-verdict.ts";

/** The group has committed `offset` in an input of the present cluster, and is still there. */
function input(topic: string, offset: number, more: Partial<StatesBasis> = {}): InputFacts {
  const origin = `now/${topic}`;
  const basis = { states: "now/states", input: origin, partitionCount: 1, offset, ...more };
  const bounds = { first: 0, end: 100, next: offset, isCommitted: true };
  return { topic, origin, topicIds: [topic], ...bounds, basis };
}

/** The same with a commit from before the cluster was restored. */
function restored(topic: string, offset: number, more: Partial<StatesBasis> = {}): InputFacts {
  const origins = { states: "before/states", input: `before/${topic}`, restoredEnd: 100 };
  return input(topic, offset, { ...origins, ...more });
}

function resetTo(next: number, facts: InputFacts): InputFacts {
  return {
    ...facts,
    next,
    isCommitted: true,
    basis: facts.basis && { ...facts.basis, isReset: true },
  };
}

function unread(topic: string): InputFacts {
  return { ...input(topic, 0), isCommitted: false, basis: undefined };
}

function at(offsets: Record<string, number>): StatesPosition {
  const inputs = Object.entries(offsets).map(([topic, offset]) => ({
    topic,
    topicId: topic,
    offset,
  }));
  return { offsetSum: inputs.reduce((sum, { offset }) => sum + offset, 0), inputs };
}

function judge(position: StatesPosition, inputs: InputFacts[], leftOut = []) {
  return judgeStates({ origin: "now/states", position, from: undefined, inputs, leftOut });
}

/** The verdict of each input. Every offset that one names is tried, and must work. */
function verdicts(position: StatesPosition, ...inputs: InputFacts[]): string {
  const all = judge(position, inputs).inputs;
  const moved = all.map((each) =>
    each.kind === "move" ? resetTo(each.offset, each.input) : each.input,
  );
  expect(judge(position, moved).inputs.map(({ kind }) => kind)).not.toContain("move");
  return all
    .map((each) => (each.kind === "move" ? `${each.why} ${each.offset}` : each.kind))
    .join();
}

describe("states that changed last at offset 10, of a group at 15", () => {
  const position = at({ a: 10 });
  const group = input("a", 15, { changedAt: 10 });
  const backup = restored("a", 15, { changedAt: 10 });

  it.each<[string, InputFacts, string]>([
    ["nothing has happened", group, "goes-on"],
    ["a reset ahead", resetTo(20, group), "goes-on"],
    ["a reset among records that changed nothing", resetTo(10, group), "goes-on"],
    ["a reset further back", resetTo(9, group), "behind 15"],
    ["a commit of 0.11.0", input("a", 15), "goes-on"],
    ["older offsets", input("a", 8, { changedAt: 8 }), "behind 10"],
    ["a deleted group", unread("a"), "behind 10"],
    ["a run without states", { ...group, basis: undefined }, "ahead 10"],
    ["a deleted group and retention", { ...unread("a"), first: 12, next: 12 }, "ahead 12"],
    ["a new input of that name", { ...unread("a"), topicIds: ["other"] }, "replaced 0"],
    [
      "a restored input, without the group",
      { ...unread("a"), topicIds: ["new", "a"] },
      "behind 10",
    ],
    ["a whole restore", backup, "goes-on"],
    ["a whole restore and a skip", resetTo(16, backup), "goes-on"],
    ["a restore of older offsets", restored("a", 8, { changedAt: 8 }), "behind 10"],
    ["a restore that lacks a change", restored("a", 15, { changedAt: 12 }), "ahead 10"],
    [
      "the same, once retention has emptied the input",
      { ...restored("a", 15), first: 15 },
      "ahead 15",
    ],
    [
      "a restore that lacks only records which changed nothing",
      { ...restored("a", 15, { changedAt: 10, restoredEnd: 12 }), next: 12 },
      "goes-on",
    ],
    [
      "a restore that lacks records which they include",
      { ...restored("a", 15, { changedAt: 10, restoredEnd: 7 }), next: 7 },
      "shortened 7",
    ],
    ["the same with older offsets", restored("a", 5, { restoredEnd: 7 }), "shortened 7"],
    [
      "the same, once they are sent again",
      resetTo(10, restored("a", 5, { restoredEnd: 7 })),
      "goes-on",
    ],
    ["the first commit after that", input("a", 7, { changedAt: 10 }), "goes-on"],
  ])("after %s", (_what, facts, expected) => {
    expect(verdicts(position, facts)).toBe(expected);
  });

  it("take a further input from its start", () => {
    expect(verdicts(position, group, unread("b"))).toBe("goes-on,new");
    expect(verdicts(position, group, { ...unread("b"), first: 3, next: 3 })).toBe("goes-on,late");
  });

  it("read an input again that was added after their backup", () => {
    const later = { changedAt: 20 };
    expect(verdicts(position, restored("a", 15, later), restored("b", 5, later))).toBe(
      "ahead 10,ahead 0",
    );
  });
});

it("tells a partition that never had states from one whose states a restore has lost", () => {
  expect(verdicts(NO_STATES, restored("a", 15, { changedAt: 0 }))).toBe("goes-on");
  expect(verdicts(NO_STATES, restored("a", 15, { changedAt: 10 }))).toBe("ahead 0");
});

it("names no offset for states that end in the middle of a transaction", () => {
  const torn = { offsetSum: undefined, inputs: undefined };
  expect(verdicts(torn, restored("a", 15, { changedAt: 10 }))).toBe("unknown");
});

it("keeps the position in an input that is left out", () => {
  const [position, inputs] = [at({ a: 10, b: 5 }), [input("a", 10)]];
  const leftOut = [{ topic: "b", basis: input("b", 8).basis }];
  expect(judge(position, inputs, leftOut).leftOut).toMatchObject([{ topic: "b", offset: 8 }]);
  expect(judge(position, inputs).leftOut).toMatchObject([{ topic: "b", offset: 5 }]);
});

describe("states of which 0.11.0 has stored only the sum 10", () => {
  const position = { offsetSum: 10, inputs: undefined };

  it.each<[string, InputFacts[], string]>([
    ["an upgrade", [input("a", 8), input("b", 7)], "goes-on,goes-on"],
    ["a reset back", [resetTo(0, input("a", 8)), input("b", 7)], "behind 8,goes-on"],
    ["a further input", [input("a", 15), unread("b")], "goes-on,new"],
    ["deleted offsets of one input", [input("a", 8), unread("b")], "unknown,unknown"],
    ["a deleted group", [unread("a")], "behind 10"],
    ["a whole restore", [restored("a", 6), restored("b", 4)], "goes-on,goes-on"],
    ["a restore of later offsets", [restored("a", 15)], "ahead 10"],
    ["the same with two inputs", [restored("a", 8), restored("b", 7)], "unknown,unknown"],
  ])("after %s", (_what, inputs, expected) => {
    expect(verdicts(position, ...inputs)).toBe(expected);
  });

  it("go on without one of their inputs", () => {
    const verdict = judge(position, [input("a", 6)], [{ topic: "b", basis: input("b", 4).basis }]);
    expect(verdict).toMatchObject({ inputs: [{ kind: "goes-on" }], leftOut: [{ offset: 4 }] });
  });
});
