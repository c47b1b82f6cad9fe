import { expect, it } from "vitest";
import { ResultSearch } from "./result-search.ts";

/** The results of a queue with two partitions. A scan returns two records at a time. */
function queue() {
  const records = [];
  const partitions = [0, 1].map(() => ({ erasedOffset: 0, gone: [], locked: [], isDown: false }));
  const state = { startPosition: 0, readCount: 0 };
  const add = (partition, offset, isMark = false) =>
    records.push({ partition, offset, position: records.length, isMark }) - 1;
  const newLeader = () =>
    new ResultSearch({
      partitionCount: partitions.length,
      log: {
        scan: async (position) => {
          const from = Math.max(position, state.startPosition);
          const read = records.slice(from, from + 2);
          state.readCount += read.length;
          const of = (isMark) => read.filter((record) => record.isMark === isMark);
          return { entries: of(false), marks: of(true), nextPosition: from + read.length };
        },
        erase: async (jobs) => jobs.map((job) => add(job.partition, job.offset, true)).at(-1) ?? -1,
      },
      endPosition: async () => records.length,
      startPosition: () => state.startPosition,
      findErased: async (partition, asked) => {
        const { erasedOffset, gone, locked, isDown } = partitions[partition];
        if (isDown) throw new Error("it is down");
        const offsets = (asked === "locked" ? locked : asked).filter((one) => gone.includes(one));
        return { erasedOffset, offsets };
      },
      wallMs: () => 0,
    });
  const marked = () =>
    records.filter((one) => one.isMark).map((one) => `${one.partition}/${one.offset}`);
  const erase = (partition, erasedOffset, ...gone) => {
    partitions[partition].erasedOffset = erasedOffset;
    partitions[partition].gone.push(...gone);
  };
  return { partitions, state, add, newLeader, marked, erase, search: newLeader() };
}

const waiting = (text) => ({ type: "waiting", reason: expect.stringContaining(text) });
const marks = (position) => ({ type: "marked", position });

it("marks the results of erased jobs, and then reads only new results", async () => {
  const { add, erase, marked, search, state } = queue();
  for (const offset of [0, 1, 2]) for (const partition of [0, 1]) add(partition, offset);
  await search.run();
  expect([search.erasureOf(0, 3), state.readCount]).toEqual([waiting("not been searched"), 0]);
  erase(0, 4, 1);
  await search.run();
  expect([marked(), search.erasureOf(0, 3)]).toEqual([["0/1"], marks(6)]);
  expect(search.erasureOf(0, 4)).toEqual(waiting("not been searched"));
  await search.run();
  state.readCount = 0;
  add(0, 9);
  await search.run();
  expect([marked(), state.readCount]).toEqual([["0/1"], 1]);
});

it("does not let a later erasure take back the confirmation of an earlier one", async () => {
  const { add, erase, search } = queue();
  add(0, 0);
  erase(0, 2);
  await search.run();
  erase(0, 5, 0);
  await search.run();
  expect([search.erasureOf(0, 1), search.erasureOf(0, 4)]).toEqual([marks(-1), marks(1)]);
});

it("waits for an erased job that is running, and marks the result that it then stores", async () => {
  const { add, erase, marked, partitions, search } = queue();
  partitions[0].locked = [0, 1];
  erase(0, 3, 1);
  await search.run();
  expect(search.erasureOf(0, 2)).toEqual(waiting("running job 0/1"));
  partitions[0].locked = [];
  add(0, 0);
  add(0, 1);
  await search.run();
  expect([marked(), search.erasureOf(0, 2)]).toEqual([["0/1"], marks(2)]);
});

it("lets a new leader wait for the marks of its predecessor, and for deleted results", async () => {
  const { add, erase, newLeader, state } = queue();
  add(0, 0, true);
  add(0, 5);
  add(0, 6);
  erase(0, 2, 0);
  const [first, second] = [newLeader(), newLeader()];
  await first.run();
  state.startPosition = 2;
  await second.run();
  expect([first.erasureOf(0, 1), second.erasureOf(0, 1)]).toEqual([marks(0), marks(1)]);
});

it("trusts no leader of the jobs that has yet to erase, and goes on with other partitions", async () => {
  const { add, erase, marked, partitions, search } = queue();
  erase(0, 2, 0);
  await search.run();
  add(0, 0);
  add(1, 0);
  erase(1, 2, 0);
  Object.assign(partitions[0], { erasedOffset: 0, gone: [] });
  await search.run();
  expect([marked(), search.erasureOf(0, 1)]).toEqual([["1/0"], waiting("has yet to erase")]);
  erase(0, 2, 0);
  partitions[1].isDown = true;
  await search.run();
  expect([search.erasureOf(0, 1), search.erasureOf(1, 1)]).toEqual([marks(3), waiting("is down")]);
});
