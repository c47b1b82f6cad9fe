import { expect, test } from "vitest";
import { Semaphore } from "./semaphore.ts";

test("a higher limit starts waiting tasks at once, in order, up to the new limit", async () => {
  const semaphore = new Semaphore(1);
  const begun: number[] = [];
  const work = Array.from({ length: 5 }, (): PromiseWithResolvers<void> => Promise.withResolvers());
  const done = work.map((each, at) =>
    semaphore.run(() => {
      begun.push(at);
      return each.promise;
    }),
  );
  expect(begun).toEqual([0]);
  semaphore.raiseLimit(3);
  await Promise.resolve();
  expect(begun).toEqual([0, 1, 2]);
  semaphore.raiseLimit(2);
  work[1]?.resolve();
  await done[1];
  expect(begun).toEqual([0, 1, 2, 3]);
  for (const each of work) each.resolve();
  await Promise.all(done);
  expect(begun).toEqual([0, 1, 2, 3, 4]);
});
