import { CodedError, encodeUtf8 } from "@stratalog/base";
import { withMessageId } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { BatchWaiters } from "./batch-waiters.ts";
import { sortByKnownIds } from "./known-ids.ts";
import type { ProduceBatch } from "./produce-batch.ts";

/** Sorts records with these ids, "-" for none. A capital has a key. A record's tag is its place. */
function sort(ids: string, known: Record<number, number>, more = {}, unawaited = -1) {
  const heard: unknown[] = [];
  const waiter = {
    onStored: (_partition: number, ...rest: unknown[]) => heard.push(rest),
    onFailed: ({ code }: CodedError) => heard.push(code),
  };
  const waiters = new BatchWaiters();
  const records = ids.split("").map((id, at) => {
    waiters.add(at === unawaited ? undefined : waiter, at);
    const headers = id === "-" ? [] : withMessageId([], encodeUtf8(id.toLowerCase()));
    const key = id === id.toLowerCase() ? null : new Uint8Array();
    return { key, value: null, timestampMs: 1, headers };
  });
  const offsets = new Map(Object.entries(known).map(([at, offset]) => [Number(at), offset]));
  const sorted = sortByKnownIds({ waiters, ...more } as ProduceBatch, records, offsets);
  const duplicates = sorted?.duplicates.map(({ tag, offset }) => [tag, offset]);
  return {
    heard,
    duplicates,
    rest: sorted?.rest,
    tags: sorted?.rest.map(({ tag }) => tag),
  };
}

describe("a batch that was refused for its ids", () => {
  it("loses the known records, and keeps the others in order", () => {
    expect(sort("a-b-c", { 2: 40, 4: 0 })).toMatchObject({
      duplicates: [
        [2, 40],
        [4, 0],
      ],
      tags: [0, 1, 3],
    });
  });

  it("sends a repeated id once, and tells the repeats what became of it", () => {
    const { rest, tags, heard } = sort("abaa", {});
    expect(tags).toEqual([0, 1]);
    rest?.[0]?.waiter?.onStored(0, 17, 0, false);
    rest?.[0]?.waiter?.onFailed(new CodedError("CLOSED", "closed"));
    const stored = [0, 2, 3].map((tag) => [17, tag, tag > 0]);
    expect(heard).toEqual([...stored, "CLOSED", "CLOSED", "CLOSED"]);
  });

  it("keeps a record whose id another key repeats", () => {
    expect(sort("aAbaA", { 2: 7 })).toMatchObject({ tags: [0, 1] });
  });

  it("remembers that nobody waits for one of the repeats", () => {
    expect(sort("aa", {}).rest?.[0]?.waiter?.isPartial).toBe(false);
    expect(sort("aa", {}, {}, 1).rest?.[0]?.waiter?.isPartial).toBe(true);
  });

  it("is not sent again as it was", () => {
    expect(sort("aAb--", {}).rest).toBeUndefined();
  });

  it("is never cut when it is an append", () => {
    const append = { condition: {} };
    expect(sort("ab", { 0: 5 }, append).rest).toBeUndefined();
    expect(sort("--", {}, append).rest).toBeUndefined();
    const { duplicates, tags } = sort("--a", { 2: 9 }, append);
    expect([duplicates?.map(([, offset]) => offset), tags]).toEqual([[7, 8, 9], []]);
  });
});
