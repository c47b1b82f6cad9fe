// A disk fills up and gets space again repeatedly, while logs are appended to, truncated and
// replaced. Whatever a flush wrote before it failed, the log contains exactly what was written to
// it.
import { SeededRandom } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore, testSeed } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { CRASH_DIRECTORY, openTightStore } from "../testing/crash-examiner.ts";
import { CrashWorkload } from "../testing/crash-workload.ts";
import { LogModel } from "../testing/log-model.ts";
import { MemoryFileSystem } from "../testing/memory-file-system.ts";

const SEED_COUNT = 10;
const ROUND_COUNT = 12;

test("a disk that is full from time to time changes no log", async () => {
  const first = testSeed();
  for (let seed = first; seed < first + SEED_COUNT; seed++) {
    const fileSystem = new MemoryFileSystem();
    await fileSystem.makeDirectory(CRASH_DIRECTORY);
    const keyValue = new MemoryKeyValueStore();
    const time = new ManualTime();
    const model = new LogModel();
    const store = await openTightStore(fileSystem, keyValue, time);
    const workload = new CrashWorkload({
      store,
      model,
      random: new SeededRandom(seed),
      advance: (durationMs) => time.advanceAsync(durationMs),
      leaveFree: (bytes) => {
        fileSystem.capacityBytes = fileSystem.usedBytes() + bytes;
      },
    });
    await workload.setUp();
    for (let round = 0; round < ROUND_COUNT; round++) {
      await workload.fillDisk();
      await store.checkpoint();
      const context = `seed ${seed}, round ${round}`;
      const live = await model.match(model.expectation(), (group) => store.group(group as never));
      expect(live, context).toBe(model.issued);
      const image = fileSystem.afterKill();
      const restarted = await openTightStore(image, keyValue.image(), new ManualTime());
      const found = await model.match(model.expectation(), (group) =>
        restarted.group(group as never),
      );
      expect(found, `${context}, restarted`).toBe(model.issued);
    }
  }
});
