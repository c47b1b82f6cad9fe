import type { PartitionStatus } from "@stratalog/partition";
import {
  type Contract,
  type Input,
  offsetFromWire,
  type PartitionArchive,
} from "@stratalog/protocol";
import { localized, type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";

/** The methods of stratalog.v1.AdminService for the archive. */
export function archiveMethods(
  environment: MethodEnvironment,
): Pick<
  ServiceMethods<Contract["AdminService"]>,
  "describeArchive" | "verifyArchive" | "replaceArchive"
> {
  const { archive } = environment.services;
  return {
    describeArchive: unary(({ topic }, call) => {
      const { store, topics } = archive.describe(topic === "" ? undefined : topic, call);
      const { isUsable: usable = false, needsDefault = false, ...info } = store ?? {};
      return {
        ...info,
        usable,
        needsDefault,
        topics: topics.map(({ led, ...named }) => ({
          ...named,
          led: led.map(({ partition, status }) => {
            return { partition, leaderEpoch: status.leaderEpoch, archive: archiveToWire(status) };
          }),
        })),
      };
    }),
    verifyArchive: unary(async ({ topic, partition, deep: isDeep, ...request }, call) => {
      const fromOffset = offsetFromWire(request.fromOffset, "from_offset");
      const step = await archive
        .verify({ topic, partition, fromOffset, isDeep }, call)
        .catch((error: unknown) => Promise.reject(localized(environment, error)));
      const faults = step.faults.map(({ isMissing: missing, isMark: mark, ...fault }) => {
        return { ...fault, missing, mark };
      });
      return { ...step, faults };
    }),
    replaceArchive: unary(async ({ validateOnly: isDryRun }, call) => {
      const { isNeeded: needed, ...replacement } = await archive.replace({ isDryRun }, call);
      return { ...replacement, needed };
    }),
  };
}

/** Undefined for a partition without an archive. */
export function archiveToWire({
  archive,
  logStartOffset: startOffset,
  storedBytes: localBytes,
}: Pick<PartitionStatus, "archive" | "logStartOffset" | "storedBytes">):
  | Input<PartitionArchive>
  | undefined {
  if (archive === undefined) return undefined;
  const { sizeBytes: archivedBytes, isOverdue, isPaused, isWhole, ...figures } = archive;
  const flags = { overdue: isOverdue, paused: isPaused, whole: isWhole };
  return { ...figures, ...flags, startOffset, localBytes, archivedBytes };
}
