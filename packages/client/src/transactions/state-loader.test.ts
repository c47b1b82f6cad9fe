import { basisText } from "@stratalog/base";
import { expect, it, vi } from "vitest";
import { fetchStored } from "../groups/start-offsets.ts";
import { loadCheckedStates } from "./state-loader.ts";

const TOPIC = vi.hoisted(() => {
  return { name: "in", origin: "cluster/id", topicId: "id", formerTopicIds: [], leaders: [{}] };
});
const { signal } = new AbortController();
const WANTED = {
  group: "sums",
  topic: "states",
  partition: 0,
  inputTopics: ["in"],
  inputs: [{ topic: "in", partition: 0 }],
  scope: { signal },
  memory: { load: (_place, table, read) => read(table) },
};

vi.mock("../groups/start-offsets.ts");
vi.mock("../connection/list-offsets.ts", () => ({ listOffsets: async () => [] }));
vi.mock("../replay/newest-topic.ts", () => ({ wholeTopic: async () => TOPIC }));
vi.mock("./states-topic.ts", () => ({ openStatesTopic: async () => TOPIC }));
vi.mock("./state-reader.ts", () => ({
  loadStates: async () => ({ offsetSum: 7, inputs: [{ topic: "in", topicId: "id", offset: 7 }] }),
}));

/** Loads states of offset 7, while the group's offset is `before` and then `after` the load. */
function loadAhead(before: number, after: number) {
  const storedAt = (offset: number) => {
    const basis = { states: TOPIC.origin, input: TOPIC.origin, partitionCount: 1, offset };
    return {
      committed: new Map([["in/0", offset]]),
      metadata: new Map([["in/0", basisText(basis)]]),
    };
  };
  vi.mocked(fetchStored).mockResolvedValueOnce(storedAt(before)).mockResolvedValue(storedAt(after));
  return loadCheckedStates({ time: { nowMs: () => 0 } }, WANTED, signal);
}

it("refuses states that are ahead of the group's offset", async () => {
  await expect(loadAhead(6, 6)).rejects.toThrow("They can go on at offset 7 of in/0");
});

it("does not refuse them if the partition's next owner has committed during the load", async () => {
  expect(await loadAhead(6, 7)).toBeUndefined();
});
