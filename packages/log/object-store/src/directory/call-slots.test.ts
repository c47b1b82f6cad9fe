import { expect, it } from "vitest";
import { CallSlots } from "./call-slots.ts";

it("a call that hangs keeps its slot, and one that gave up waiting never runs", async () => {
  const slots = new CallSlots(1);
  const hanging = Promise.withResolvers<void>();
  const aborter = new AbortController();
  const ran: string[] = [];
  const first = slots.run(aborter.signal, () => hanging.promise);
  const second = slots.run(aborter.signal, async () => ran.push("second"));
  const third = slots.run(new AbortController().signal, async () => ran.push("third"));
  aborter.abort("late");
  await expect(second).rejects.toBe("late");
  expect(ran).toEqual([]);
  hanging.resolve();
  await Promise.all([first, third]);
  await slots.run(new AbortController().signal, async () => ran.push("fourth"));
  expect(ran).toEqual(["third", "fourth"]);
});
