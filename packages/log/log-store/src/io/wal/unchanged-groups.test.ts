import { expect, test } from "vitest";
import { groupKey } from "../../core/checkpoint-format.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

test("a start stores a new checkpoint only for groups that changed, be it by a vote", async () => {
  const fixture = await StoreFixture.open();
  const [idle, voted, written] = [
    await fixture.group(1),
    await fixture.group(2),
    await fixture.group(3),
  ];
  const groups = [idle, voted, written];
  const hardState = { term: 5, vote: 0, commit: 0 };
  await fixture.write([{ group: voted, frames: [], hardState }]);
  await fixture.appendData(idle, 2);
  const first = await fixture.restart();
  await first.write([{ group: voted, frames: [], hardState: { ...hardState, vote: 7 } }]);
  await first.appendData(written, 1);
  const stored = ({ keyValue }: StoreFixture): Promise<string[]> =>
    Promise.all(groups.map(async (group) => String(await keyValue.get(groupKey(group)))));
  const before = await stored(first);
  const second = await first.restart();
  const after = await stored(second);
  expect(after.map((value, at) => value === before[at])).toEqual([true, false, false]);
  expect(second.store.view(idle).lastIndex).toBe(2);
});
