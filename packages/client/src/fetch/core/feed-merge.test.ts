import * as fc from "fast-check";
import { expect, test } from "vitest";
import { FeedMerge } from "./feed-merge.ts";

/** A partition whose stored batches have one record each, with these times. */
class Partition {
  readonly inbox = this;
  times: number[] = [];
  position = 0;
  highWatermark = -1;
  nextOffset = 0;

  get nextTimeMs() {
    return this.nextOffset < this.position ? this.times[this.nextOffset] : Infinity;
  }

  push() {
    this.highWatermark = this.times.length;
    this.position = Math.min(this.position + 1, this.times.length);
  }
}

test("a chain of writes comes out in order, however pushes and answers are delayed", async () => {
  const step = fc.tuple(fc.constantFrom("write", "push", "take", "ask", "answer"), fc.nat(2));
  const property = fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
    const [merge, feeds] = [new FeedMerge(), [0, 1, 2].map(() => new Partition())];
    for (const feed of feeds) merge.add(feed, Infinity);
    const [written, taken] = [[], []];
    let round;
    const actions = {
      write: (at) => feeds[at].times.push(written.push(written.length + 1)),
      push: (at) => feeds[at].push(),
      take() {
        const feed = merge.next();
        if (feed) taken.push(feed.times[feed.nextOffset++]);
        if (merge.awaited === "ends")
          round ??= { end: merge.beginRound(), ends: [null, null, null] };
      },
      ask: (at) => round && (round.ends[at] ??= feeds[at].times.length),
      answer: () => round?.ends.includes(null) === false && (round = round.end(round.ends)),
    };
    for (const [name, at] of steps) actions[name](at);
    for (let step = 0; step < 1_000; step++) {
      for (const name of ["push", "take", "ask", "answer"]) actions[name](step % 3);
    }
    expect(taken).toEqual(written);
    expect([merge.awaited, round]).toEqual([undefined, undefined]);
  });
  await fc.assert(property, { numRuns: 300 });
});

test("a round does not count for a partition that was added while it ran", () => {
  const [merge, busy] = [new FeedMerge(), Object.assign(new Partition(), { times: [5] })];
  for (const feed of [busy, new Partition()]) merge.add(feed, Infinity);
  busy.push();
  const endRound = merge.beginRound();
  merge.add(new Partition(), Infinity);
  endRound([1, 0]);
  expect([merge.next(), merge.awaited]).toEqual([undefined, "ends"]);
  merge.beginRound()([1, 0, 0]);
  expect(merge.next()).toBe(busy);
});
