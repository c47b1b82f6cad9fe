import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, test, vi } from "vitest";
import { WeakMembers } from "./weak-members.ts";

setFlagsFromString("--expose-gc");
const gc = runInNewContext("gc") as () => void;

test("a set that is collected right after its member does not stop other finalizers", async () => {
  const holder = new Set([new WeakMembers()]);
  const addMember = () => void [...holder][0]!.add({});
  addMember();
  await nextTurn();
  gc();
  holder.clear();
  gc();
  await nextTurn();

  const onEmpty = vi.fn();
  const others = new WeakMembers(onEmpty);
  others.add({});
  await vi.waitFor(
    () => {
      gc();
      expect(others.size).toBe(0);
    },
    { timeout: DEADLINES.waitMs },
  );
  expect(onEmpty).toHaveBeenCalledOnce();
});

test("a member that lives on does not keep its set in memory", async () => {
  const member = {};
  const set = new WeakRef(new WeakMembers());
  const addMember = () => void set.deref()!.add(member);
  addMember();
  await nextTurn();
  gc();
  expect([set.deref(), member]).toEqual([undefined, {}]);
});
