import { setImmediate } from "node:timers/promises";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, it, vi } from "vitest";
import { ProgressRecorder } from "./progress-recorder.ts";

it("releases no jobs while its rounds fail, so that the queues' wait can run out", async () => {
  const store = new MemoryObjectStore();
  const bucket = {
    store,
    clusterId: "shop",
    options: { clock: { monotonicMs: () => 0, wallMs: () => 0 } },
    upkeep: { run: (work) => work() },
    put: (name, parts) => store.put(name, parts),
  };
  const progress = vi.fn().mockResolvedValue({ groups: [], partitions: [] });
  const reached = { ends: [], archivedOffsets: new Map() };
  const ends = vi.fn().mockResolvedValue(reached);
  const controller = { term: 1, confirmLeadership: async () => {} };
  const recorder = new ProgressRecorder(controller, { progress, ends }, bucket);
  const releasedAfterRounds = async () => {
    for (let round = 0; round < 5; round++) {
      recorder.step(0);
      await setImmediate();
    }
    return progress.mock.lastCall?.[0];
  };
  expect(await releasedAfterRounds()).toMatchObject({ partitions: [] });

  const partitions = [{ group: 1, queues: [] }];
  progress.mockResolvedValue({ groups: [], partitions });
  ends.mockRejectedValue(new Error("a partition has no leader"));
  expect(await releasedAfterRounds()).toBeUndefined();

  ends.mockResolvedValue(reached);
  expect(await releasedAfterRounds()).toMatchObject({ partitions });
});
