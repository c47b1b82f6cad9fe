import { expect, it } from "vitest";
import { checkIdle, activityBetween } from "./source-activity.ts";

function moment({ ends = [5], stableOffset = 5, offset = 2, groupId = "g" }) {
  const ranges = ends.map((endOffset, at) => [
    `t/${at}`,
    { startOffset: 0, stableOffset, endOffset },
  ]);
  const offsets = [{ topic: "t", partition: 0, offset, metadata: "" }];
  return { ranges: new Map(ranges), queues: [], groups: [{ groupId, hasMembers: false, offsets }] };
}

it("a source moves by a record, a partition, a commit or a group", () => {
  const after = (changes: object) => activityBetween(moment({}), moment(changes));
  expect(after({})).toBeUndefined();
  expect(after({ ends: [6] })).toBe("producers still write to t/0");
  expect(after({ ends: [5, 0] })).toBe("producers still write to t/1");
  expect(after({ offset: 3 })).toBe("consumers still commit offsets of g");
  expect(after({ groupId: "h" })).toBe("consumers still commit offsets of h");
});

it("an open transaction, or a name that no group here can have, holds the finish up", () => {
  checkIdle(moment({}));
  expect(() => checkIdle(moment({ stableOffset: 4 }))).toThrow("open transactions in t/0");
  expect(() => checkIdle(moment({ groupId: "" }))).toThrow('group "" needs a name');
});
