import { PersistentMap } from "@stratalog/base";
import { expect, it } from "vitest";
import { followSchedules } from "./partition-schedules.ts";

it("a partition reads only changed schedules, and drops those that leave it", () => {
  const read = new Set();
  const schedule = (name, partition) => ({
    queue: 1,
    name,
    job: { headers: [] },
    get partition() {
      read.add(name);
      return partition;
    },
  });
  const follow = followSchedules(0);
  const keysOf = (byKey) => {
    const topic = { queues: [{ number: 1, name: "mail" }], schedules: { revision: 1, byKey } };
    return [...follow(topic).schedules.keys()].toSorted();
  };
  const first = PersistentMap.of(["a", "b", "c"].map((name) => [name, schedule(name, 0)]));
  expect(keysOf(first)).toEqual(["1/a", "1/b", "1/c"]);
  read.clear();
  const second = first.without("a").with("b", schedule("b", 1)).with("d", schedule("d", 0));
  expect(keysOf(second)).toEqual(["1/c", "1/d"]);
  expect(read).toEqual(new Set(["b", "d"]));
});
