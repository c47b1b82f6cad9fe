import { TakeOverCheck } from "@stratalog/replicas";
import type { ArchiveSource } from "../restore/survey-archive.ts";
import type { RecoveryPlan } from "./recovery-plan.ts";
import type { DiskEnvironment } from "./stopped-directory.ts";

/** Rejects with INVALID_REQUEST if the planned cluster would take over a running one's objects. */
export async function checkTakeOver(
  { clusterId, image }: RecoveryPlan,
  { store, onProgress, signal }: ArchiveSource,
  environment: DiskEnvironment,
): Promise<void> {
  const taken = image.archive?.earlier.filter(({ isTakenOver }) => isTakenOver) ?? [];
  if (taken.length === 0) return;
  await new TakeOverCheck(store, environment).run({
    clusterId,
    earlierIds: taken.map((one) => one.clusterId),
    signal,
    onWait: (done, total) => onProgress?.({ unit: "milliseconds", done, total }),
  });
}
