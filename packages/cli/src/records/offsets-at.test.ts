import type { OffsetLookup, Stratalog } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import type { TopicPosition } from "./topic-position.ts";
import { offsetsAt } from "./offsets-at.ts";

const starts = [0n, 95n];
const ends = [40n, 100n];
const admin = {
  listOffsets: async ({ topic, at }: OffsetLookup) => {
    const offsets = at === "earliest" ? starts : [7n, 97n];
    return offsets.map((offset, partition) => ({ topic, partition, offset }));
  },
  describeEnds: async () =>
    ends.map((end, partition) => ({ partition, endOffset: end, stableOffset: end })),
};
function* replay({ from, to }) {
  for (let offset = from.offset; offset < to.offset; offset++) yield { offset };
}
const client = { admin: () => admin, replay } as unknown as Stratalog;

describe("offsetsAt", () => {
  it.each<[string, TopicPosition, readonly number[]]>([
    ["the start", { kind: "earliest" }, [0, 95]],
    ["the end", { kind: "latest" }, [40, 100]],
    ["an offset before some", { kind: "offset", offset: 3n }, [3, 95]],
    ["an offset beyond some", { kind: "offset", offset: 97n }, [40, 97]],
    ["a time", { kind: "time", timestampMs: 5 }, [7, 97]],
    ["the last ten", { kind: "last", count: 10n }, [30, 95]],
    ["the last none", { kind: "last", count: 0n }, [40, 100]],
  ])("finds %s in every partition, never outside of it", async (_name, at, wanted) => {
    const found = await offsetsAt(client, at, {
      topic: "orders",
      signal: new AbortController().signal,
    });
    expect(found.map(({ offset }) => Number(offset))).toEqual(wanted);
  });

  it("finds the last records behind a long hole, without reading those before them", async () => {
    const [recordsEnd, end] = [10n ** 9n, 10n ** 12n];
    let readCount = 0;
    const holed = {
      admin: () => ({
        ...admin,
        describeEnds: async () => [{ partition: 0, endOffset: end, stableOffset: end }],
      }),
      *replay({ from, to }) {
        const upTo = { offset: to.offset < recordsEnd ? to.offset : recordsEnd };
        for (const record of replay({ from, to: upTo })) {
          if (++readCount > 1_000_000) throw new Error("it reads too much");
          yield record;
        }
      },
    } as unknown as Stratalog;
    const reading = { topic: "orders", signal: new AbortController().signal };
    const [found] = await offsetsAt(holed, { kind: "last", count: 3n }, reading);
    expect(found?.offset).toBe(recordsEnd - 3n);
  });
});
