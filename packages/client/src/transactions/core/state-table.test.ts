import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { KeyDraft } from "./key-draft.ts";
import { type IdleRule, type StateRecord, StateTable } from "./state-table.ts";
import { valueOf } from "./stored-key.ts";

const KEYS = ["a", "b", "c"];
const IDLE = { idleMs: 1_000, sinceMs: 0 };

/** A value with its duration, a value without a deadline, or a deletion. */
type Change = readonly [string, number] | string | null;

/** One partition of a transform, with the topic of its states. */
class Rig {
  table: StateTable;
  /** Such as "a.x@500". */
  readonly expired: string[] = [];
  readonly topic: StateRecord[] = [];
  onExpiry = (_draft: KeyDraft, _name: string): void => {};

  constructor(idle?: IdleRule) {
    this.table = new StateTable(idle);
  }

  /** Returns the names that the handler has found. */
  handle(key: string, timeMs: number, changes: Record<string, Change> = {}, nowMs = timeMs) {
    const draft = this.table.draft(key, nowMs);
    if (draft.mayBeOverdueAt(timeMs)) this.#expire(draft, timeMs);
    draft.arriveAt(timeMs, this.table.idle?.idleMs);
    const found = draft.names();
    for (const [name, change] of Object.entries(changes)) {
      if (change === null) draft.delete(name);
      else if (typeof change === "string") draft.set(name, change);
      else draft.set(name, ...change);
    }
    this.table.apply(draft);
    return found;
  }

  tick(nowMs: number): void {
    while (this.table.schedule.nextDueMs <= nowMs) {
      const keys = this.table.schedule.take(nowMs, 2);
      for (const key of keys) {
        const { draft, atMs } = this.table.draftIfDue(key, nowMs, nowMs)!;
        if (atMs !== undefined) this.#expire(draft, atMs, nowMs);
        this.table.apply(draft);
      }
      this.table.putBack(keys);
    }
  }

  restart(idle = this.table.idle): void {
    this.topic.push(...this.table.takeChanges());
    this.table = new StateTable(idle);
    for (const record of this.topic) this.table.load(record);
  }

  content(key: string) {
    const draft = this.table.draft(key, 0);
    return draft.names().map((name) => [name, valueOf(draft.get(name)!)]);
  }

  #expire(draft: KeyDraft, timeMs: number, dueByMs?: number): void {
    for (const [name, { atMs }] of draft.expire(timeMs, dueByMs)) {
      this.expired.push(`${draft.key}.${name}@${atMs}`);
      this.onExpiry(draft, name);
    }
  }
}

it("expires the same states in a backlog with restarts as in a live run", async () => {
  const change = fc.oneof(
    fc.constantFrom("", "1", null),
    fc.tuple(fc.constant("2"), fc.constantFrom(100, 400, 1_500)),
  );
  const step = fc.record({
    key: fc.constantFrom(...KEYS),
    gapMs: fc.constantFrom(0, 100, 300, 1_100),
    changes: fc.dictionary(fc.constantFrom("x", "y", "z"), change),
    restarts: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), fc.boolean(), (steps, hasIdle) => {
      const [live, late] = [0, 1].map(() => new Rig(hasIdle ? IDLE : undefined));
      let timeMs = 0;
      for (const { key, gapMs, changes, restarts } of steps) {
        timeMs += gapMs;
        live.tick(timeMs);
        const found = live.handle(key, timeMs, changes);
        expect(late.handle(key, timeMs, changes, 100_000)).toEqual(found);
        // After a restart, a key that was only read may stay for a quarter of `idleMs` longer.
        if (restarts && !hasIdle) late.restart();
      }
      for (const rig of [live, late]) for (const nowMs of [200_000, 300_000]) rig.tick(nowMs);
      late.restart();
      expect(late.expired.toSorted()).toEqual(live.expired.toSorted());
      expect(KEYS.map((key) => late.content(key))).toEqual(KEYS.map((key) => live.content(key)));
    }),
  );
});

it("writes only the last change of a state, and no deletion of one that never was", () => {
  const rig = new Rig();
  for (const value of ["1", "2"]) rig.handle("a", 0, { x: value, y: null });
  expect(rig.table.takeChanges()).toMatchObject([{ key: "a", name: "x", state: "2" }]);
  expect(rig.table.changedBytes).toBe(0);
});

it("writes one record for a state that was deleted and set again, and counts its size once", () => {
  const [rig, direct] = [new Rig(), new Rig()];
  for (const x of ["1", null, "22", null, "333"]) rig.handle("a", 0, { x });
  direct.handle("a", 0, { x: "333" });
  const { sizeBytes, changedBytes } = direct.table;
  expect(rig.table).toMatchObject({ sizeBytes, changedBytes });
  expect(rig.table.takeChanges()).toEqual(direct.table.takeChanges());
  rig.handle("a", 0, { x: null });
  expect(rig.table.sizeBytes).toBe(0);
});

it("a draft sees the newest pending one of its key, until that is applied", () => {
  const table = new StateTable();
  const seen: string[] = [];
  const drafts = ["a", "a", "b", "a", "b"].map((key, at) => {
    const draft = table.draft(key, 0);
    draft.set("x", `${valueOf(draft.get("x") ?? "")}${at}`);
    table.setPending(draft);
    return draft;
  });
  for (const draft of drafts) {
    table.apply(draft);
    seen.push(["a", "b"].map((key) => valueOf(table.draft(key, 0).get("x")!)).join(" "));
  }
  expect(new Set(seen)).toEqual(new Set(["013 24"]));
});

describe("a deadline", () => {
  it("is moved by a set, and ends with a delete or a set without one", () => {
    const rig = new Rig();
    rig.handle("a", 0, { x: ["1", 100], y: ["1", 100], z: ["1", 100] });
    rig.handle("a", 99, { x: ["2", 100], y: null, z: "2" });
    rig.tick(198);
    expect(rig.expired).toEqual([]);
    rig.tick(9_000);
    expect([rig.expired, rig.content("a")]).toEqual([["a.x@199"], [["z", "2"]]]);
  });

  it("passes in order with the others of its key, those that onExpiry sets included", () => {
    const rig = new Rig();
    rig.onExpiry = (draft, name) => (name === "z" ? draft.set("w", "1", 50) : undefined);
    rig.handle("a", 0, { y: ["1", 200], x: ["1", 200], z: ["1", 100] });
    expect(rig.handle("a", 200)).toEqual([]);
    expect(rig.expired).toEqual(["a.z@100", "a.w@150", "a.x@200", "a.y@200"]);
  });

  it("counts from the handling of a record that is dated long ago", () => {
    const rig = new Rig();
    rig.handle("a", 0, { x: ["1", 100] }, 5_000);
    rig.restart();
    rig.tick(5_099);
    expect(rig.expired).toEqual([]);
    rig.tick(5_100);
    expect(rig.expired).toEqual(["a.x@100"]);
  });

  it("does not count from before the key's previous record", () => {
    const rig = new Rig();
    rig.handle("a", 5_000, { x: ["1", 100] });
    rig.restart();
    rig.handle("a", 0, { x: ["2", 100] }, 5_010);
    expect(rig.handle("a", 5_050)).toEqual(["x"]);
  });

  it("that always comes again does not make up for decades", () => {
    const rig = new Rig();
    rig.onExpiry = (draft, name) => draft.set(name, "1", 1);
    rig.handle("a", 0, { x: ["1", 1] }, 1e12);
    expect(rig.handle("a", 1e12)).toEqual(["x"]);
    expect(rig.expired.length).toBeLessThan(2_000);
  });

  it("waits while a record has its key, and gives way to one that comes", () => {
    const { table } = new Rig();
    const first = table.draft("a", 0);
    first.set("x", "1", 100);
    table.apply(first);
    const expiry = table.draftIfDue("a", 100, 100)!.draft;
    table.noteRunning(expiry);
    const record = table.draft("a", 100);
    table.noteRunning(record);
    expect(table.endRunning(expiry)).toBe(false);
    expect(table.draftIfDue("a", 100, 100)).toBeUndefined();
    table.setPending(record);
    expect(table.draftIfDue("a", 100, 100)).toBeUndefined();
    table.apply(record);
    expect(table.draftIfDue("a", 100, 100)).toBeDefined();
  });

  it("is still the next one while its key is taken", () => {
    const rig = new Rig();
    rig.handle("a", 0, { x: ["1", 100] });
    rig.handle("b", 0, { x: ["1", 900] });
    expect(rig.table.schedule.take(100, 10)).toEqual(["a"]);
    expect(rig.table.schedule.nextDeadlineMs).toBe(100);
  });
});

describe("with idleMs", () => {
  it("a key's own record finds its states gone, also after a restart", () => {
    const rig = new Rig(IDLE);
    for (const key of ["a", "b"]) rig.handle(key, 0, { x: "1" });
    rig.restart();
    expect([rig.handle("a", 1_000), rig.handle("b", 1_001)]).toEqual([["x"], []]);
  });

  it("a key that is only read stays across restarts, and is seldom written", () => {
    const rig = new Rig(IDLE);
    rig.handle("a", 0, { x: "1" });
    for (let timeMs = 10; timeMs <= 9_000; timeMs += 10) {
      rig.handle("a", timeMs);
      rig.restart();
      rig.tick(timeMs + 1_000);
    }
    expect(rig.content("a")).toEqual([["x", "1"]]);
    expect(rig.topic.length).toBeLessThan(40);
    rig.tick(10_300);
    expect(rig.content("a")).toEqual([]);
  });

  it("a key stays in use when the state that had its time is deleted", () => {
    const rig = new Rig(IDLE);
    rig.handle("a", 0, { x: "1" });
    rig.restart();
    rig.handle("a", 900, { y: "1" });
    rig.handle("a", 900, { y: null });
    rig.restart();
    expect(rig.handle("a", 1_800)).toEqual(["x"]);
  });

  it("all keys count as used when the limit is new", () => {
    const rig = new Rig();
    rig.handle("a", 0, { x: "1" });
    rig.restart({ idleMs: 1_000, sinceMs: 50_000 });
    rig.tick(51_000);
    expect(rig.handle("a", 51_000)).toEqual(["x"]);
  });

  it("a key with a deadline is not idle", () => {
    const rig = new Rig(IDLE);
    rig.handle("a", 0, { x: "1", y: ["1", 5_000] });
    rig.tick(4_000);
    expect(rig.handle("a", 4_000)).toEqual(["x", "y"]);
    for (const nowMs of [5_000, 6_001]) rig.tick(nowMs);
    expect([rig.expired, rig.content("a")]).toEqual([["a.y@5000"], []]);
  });
});
