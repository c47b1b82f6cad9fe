import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { ConsumedRecord } from "../core/consumed-record.ts";
import { string } from "../core/serdes/serde.ts";
import { Scope } from "../runtime/scope.ts";
import { EventReader } from "./event-reader.ts";

function recordOf(value: string | null, offset: number) {
  const origin = { topic: "t", partition: 0, serdes: { key: undefined, value: string } };
  const views = { of: () => Buffer.from(value ?? "") };
  const fields = { keyLength: -1, valueLength: value?.length ?? -1, headers: () => [] };
  return new ConsumedRecord(origin, { offset, views, ...fields });
}

/** A reader of one key. */
function readerOf(values: readonly (string | null)[]) {
  const all = values.map(recordOf);
  const requests = [];
  const readPage = async (query) => {
    requests.push(query);
    const { backwards, fromOffset = backwards ? Infinity : 0, maxRecords = 3 } = query;
    const wanted = backwards
      ? all.filter(({ position }) => position <= fromOffset).toReversed()
      : all.slice(fromOffset);
    const nextOffset = wanted[maxRecords]?.position;
    return {
      records: wanted.slice(0, maxRecords),
      revision: values.length - 1,
      nextOffset,
      liveOffset: query.findsDeletion ? values.lastIndexOf(null) + 1 : undefined,
    };
  };
  return { reader: new EventReader(readPage, new Scope("stream", new ManualTime())), requests };
}

describe("pages", () => {
  it.each(["forwards", "backwards"] as const)("have no deleted events: %s", async (direction) => {
    const live = ["e", "f", "g", "h", "i", "j"];
    const { reader, requests } = readerOf(["a", "b", "c", null, "d", null, ...live]);
    const found = [];
    let from;
    do {
      const page = await reader.read(Uint8Array.of(1), { direction, from, max: 1 });
      found.push(...page.events);
      from = page.next;
    } while (from !== undefined);
    expect(found).toEqual(direction === "forwards" ? live : live.toReversed());
    expect(requests).toHaveLength(12);
  });
});
