import type { GroupId, TopicId } from "@stratalog/base";
import { beforeEach, expect, it } from "vitest";
import { emptyGroups, type GroupsState } from "../group.ts";
import { handleGroupCommand } from "../group-command.ts";
import { replayGroups } from "../replay.ts";

const groupId = "billing" as GroupId;
const topics = {
  byName: (name: string) => ({ topicId: `id-${name}` as TopicId, partitionCount: 1 }),
  matches: () => false,
  namesWithPrefix: () => [],
};
const at = (offset: number) => [{ topic: "orders", partition: 0, offset, metadata: "" }];

let state: GroupsState;

beforeEach(() => {
  state = emptyGroups();
});

function move(from: number, to: number, rest = {}): string {
  const commit = { groupId, offsets: at(to), expected: at(from), keepsNegative: true, ...rest };
  const result = handleGroupCommand(
    state,
    { type: "commit-offsets", ...commit },
    { nowMs: 1, topics },
  );
  if (!result.ok) return result.code;
  state = result.records.reduce(replayGroups, state);
  return "stored";
}

it("stores a commit only from the expected offset", () => {
  expect([move(30, 25), move(-1, 30), move(-1, 5), move(29, 5), move(30, 25)]).toEqual([
    "STATE_CHANGED",
    "stored",
    "STATE_CHANGED",
    "STATE_CHANGED",
    "stored",
  ]);
});

it("accepts a commit that is repeated after its answer was lost", () => {
  expect([move(-1, 30), move(-1, 30)]).toEqual(["stored", "stored"]);
});

it("takes a negative offset of a Kafka client for none", () => {
  expect([move(-1, -2), move(-1, 30)]).toEqual(["stored", "stored"]);
});

it("lets only one transaction move an offset, also where both would store the same", () => {
  const [first, second] = [1, 2].map((producerId) => ({ transaction: { producerId, epoch: 0 } }));
  expect([move(-1, 30, first), move(-1, 30, first), move(-1, 30, second)]).toEqual([
    "stored",
    "stored",
    "STATE_CHANGED",
  ]);
  state = replayGroups(state, {
    type: "pending-ended",
    groupId,
    producerId: 1,
    outcome: "committed",
  });
  const otherMetadata = { ...second, expected: [{ ...at(30)[0], metadata: "other" }] };
  expect([move(-1, 30, second), move(30, 40, otherMetadata), move(30, 40, second)]).toEqual([
    "STATE_CHANGED",
    "STATE_CHANGED",
    "stored",
  ]);
});
