import { describe, expect, it } from "vitest";
import { ChangeGuard } from "./change-guard.ts";

describe("a guard against changes in place", () => {
  it("moves changes of objects, lists, maps, sets and dates to copies", () => {
    const make = () => ({
      n: 0,
      list: [{ a: 1 }],
      map: new Map(),
      set: new Set(),
      at: new Date(0),
    });
    const change = (state) => {
      delete state.n;
      state.list[0].a = 2;
      state.list.push(3);
      state.map.set("k", state.list);
      state.set.add(4);
      state.at.setTime(5);
      return state;
    };
    const initial = make();
    const moved = new ChangeGuard(initial).moveChanges(change(initial));
    expect(initial).toStrictEqual(make());
    expect(moved?.result).toStrictEqual(change(make()));
    expect(moved?.result.map.get("k")).toBe(moved?.result.list);
  });

  it("keeps the identity of whatever was not changed", () => {
    const open = { name: "open" };
    const initial = Object.freeze({ status: open, items: [] });
    const guard = new ChangeGuard(initial);
    expect(guard.moveChanges(initial)?.result).toBe(initial);
    initial.items.push(1);
    const next = { before: initial, items: initial.items };
    expect(guard.moveChanges(next)?.result).toBe(next);
    expect(next).toEqual({ before: { status: open, items: [1] }, items: [1] });
    expect(next.before.status).toBe(open);
    expect(initial.items).toEqual([]);
  });

  it("copes with cycles and getters", () => {
    const initial = {
      items: [],
      get copy() {
        return [...this.items];
      },
    };
    initial.self = initial;
    const guard = new ChangeGuard(initial);
    expect(guard.isChanged).toBe(false);
    initial.items.push(1);
    const { result } = guard.moveChanges(initial);
    expect([result.self === result, result.copy, initial.copy]).toEqual([true, [1], []]);
  });

  it("leaves a changed instance of a class alone", () => {
    const cart = new (class Cart {
      items = [];
    })();
    const guard = new ChangeGuard(cart);
    cart.items.push(1);
    expect(guard.moveChanges(cart).changes).toBe("left");
    expect(cart.items).toEqual([1]);
  });
});
