import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { RackReader } from "./rack-reader.ts";

const MINUTE_MS = 60_000;

/** A reader of one partition, whose leader has the records below `end`. */
function readerOf(end: number) {
  const time = new ManualTime();
  const reader = new RackReader({ rack: "a", mayRedirect: true }, time);
  const isSentAway = (offset: number): boolean => {
    const rack = reader.rackFor("p", offset, { isLeader: true, bounds: { stableOffset: end } });
    if (rack !== undefined) reader.noteRedirect("p", offset);
    return rack !== undefined;
  };
  /** Comes back after `awayMs`, and returns the minutes until the leader sends the reader away again. */
  const stayAfter = (awayMs: number, offset: number): number => {
    time.advance(awayMs);
    let minutes = 0;
    for (; !isSentAway(offset); minutes++) time.advance(MINUTE_MS);
    return minutes;
  };
  isSentAway(0);
  return { stayAfter };
}

describe("a client that comes back from a follower", () => {
  it("stays with the leader after one long absence without progress, and longer each time", () => {
    const { stayAfter } = readerOf(10);
    const stays = Array.from({ length: 7 }, () => stayAfter(10_000, 0));
    expect(stays).toEqual([1, 2, 4, 8, 16, 30, 30]);
  });

  it("stays after three short absences", () => {
    const { stayAfter } = readerOf(10);
    expect(Array.from({ length: 6 }, () => stayAfter(100, 0))).toEqual([0, 0, 1, 0, 0, 2]);
  });

  it("starts afresh once a follower has served it", () => {
    const { stayAfter } = readerOf(10);
    expect([0, 0, 5, 5].map((offset) => stayAfter(10_000, offset))).toEqual([1, 2, 0, 1]);
  });

  it("is sent back every few minutes while the partition is quiet", () => {
    const { stayAfter } = readerOf(0);
    expect(Array.from({ length: 4 }, () => stayAfter(5 * MINUTE_MS, 0))).toEqual([0, 0, 0, 0]);
  });

  it("does not stay longer each time while the partition is quiet", () => {
    const { stayAfter } = readerOf(0);
    expect(Array.from({ length: 6 }, () => stayAfter(10_000, 0))).toEqual([0, 0, 1, 0, 0, 1]);
  });
});
