import { SeededRandom } from "@stratalog/base";
import type { FlipEnding, FlipOutcome } from "@stratalog/log-store/testing";
import { IndexWorkload } from "../../packages/features/key-index/src/testing/index-workload.ts";

/** Enough for a merged run and a plain one. */
const STEPS = 18;

/** The runs of a key index. None is ever refused: it is made again from the log. */
export async function flippableRuns(ending: FlipEnding) {
  const workload = await IndexWorkload.open(new SeededRandom(1));
  for (let step = 0; step < STEPS; step++) await workload.step();
  const { keys, fileSystem } = workload.index;
  if (ending === "closed") await keys.close("stop");
  const files = Array.from(fileSystem.files(), ([path, bytes]) => {
    const flip = async (position: number): Promise<FlipOutcome> => {
      const disk = fileSystem.afterKill();
      disk.damage(path, position, Uint8Array.of((bytes[position] ?? 0) ^ (1 << (position % 8))));
      const { wrong } = await workload.check(disk);
      return wrong === undefined ? { result: "served" } : { result: "wrong", message: wrong };
    };
    return [path, { sizeBytes: bytes.length, flip }] as const;
  });
  return new Map(files);
}
