import { expect, it, vi } from "vitest";
import { fetchStored } from "../groups/start-offsets.ts";
import { basisText, staleStates } from "./core/states-basis.ts";
import { loadCheckedStates } from "./state-loader.ts";

const TOPIC = vi.hoisted(() => ({ origin: "cluster/id", leaders: [{}] }));
const WANTED = {
  group: "sums",
  topic: "states",
  partition: 0,
  inputs: [{ topic: "in", partition: 0 }],
};

vi.mock("../groups/start-offsets.ts");
vi.mock("../connection/list-offsets.ts", () => ({ listOffsets: async () => [] }));
vi.mock("../replay/newest-topic.ts", () => ({ wholeTopic: async () => TOPIC }));
vi.mock("./states-topic.ts", () => ({ openStatesTopic: async () => TOPIC }));
vi.mock("./state-reader.ts", () => ({
  loadStates: () => Promise.reject(staleStates(WANTED, "they are ahead")),
}));

/** Loads states that are ahead of the group's offset, which is `before` and then `after` the load. */
function loadAhead(before: number, after: number) {
  for (const offset of [before, after]) {
    const basis = { states: TOPIC.origin, input: TOPIC.origin, partitionCount: 1, offset };
    vi.mocked(fetchStored).mockResolvedValueOnce({
      committed: new Map([["in/0", offset]]),
      metadata: new Map([["in/0", basisText(basis)]]),
    });
  }
  return loadCheckedStates({ time: { nowMs: () => 0 } }, WANTED, new AbortController().signal);
}

it("refuses states that are ahead of the group's offset", async () => {
  await expect(loadAhead(6, 6)).rejects.toThrow("they are ahead");
});

it("does not refuse them if the partition's next owner has committed during the load", async () => {
  expect(await loadAhead(6, 7)).toBeUndefined();
});
