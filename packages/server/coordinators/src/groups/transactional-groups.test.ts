import { emptyGroups, replayGroups } from "@stratalog/groups";
import { expect, test } from "vitest";
import { TransactionalGroups } from "./transactional-groups.ts";

const groupId = "audit";
const PLACE = { topicId: "00000000-0000-4000-8000-000000000001", partition: 0 };
const at = (offset: number) => [
  { ...PLACE, topic: "orders", offset, metadata: "", committedMs: 0 },
];
const plain = (offset: number) => ({ type: "offsets-committed", groupId, offsets: at(offset) });
const transaction = (producerId: number, offset: number, outcome = "committed") => [
  { type: "offsets-pending", groupId, producerId, epoch: 0, offsets: at(offset) },
  { type: "pending-ended", groupId, producerId, outcome },
];

test("a group's producers account for the commits since the last one that they did not make", () => {
  let state = emptyGroups();
  const groups = new TransactionalGroups(state);
  const after = (...records) => {
    groups.onChange((state = records.reduce(replayGroups, state)), records);
    const known = groups.describe(groupId);
    return known && [known.producerIds, known.since[0].offset];
  };
  after({ type: "group-created", groupId, assignor: "uniform", atMs: 0 }, plain(1));
  expect(after(...transaction(6, 9, "aborted"))).toBeUndefined();
  expect(after(plain(2), ...transaction(7, 3))).toEqual([[7], 2]);
  expect(after(...transaction(8, 4))).toEqual([[7, 8], 2]);
  groups.onChange(state, undefined);
  expect(after(...transaction(8, 5))).toEqual([[8], 4]);
});
