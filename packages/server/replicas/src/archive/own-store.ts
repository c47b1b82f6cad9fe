import type { OwnStore } from "@stratalog/services";
import type { BrokerArchive } from "./broker-archive.ts";

/** A broker's store as operators see it; undefined when it has none. */
export function ownStoreOf(
  { bucket, trouble, default: { isUndecided } }: BrokerArchive,
  settings: Pick<OwnStore, "deleteDelayMs"> | undefined,
): OwnStore | undefined {
  if (bucket === undefined || settings === undefined) return undefined;
  const { store, isVerified: isUsable, answerMs } = bucket;
  return {
    url: store.url,
    isUsable,
    trouble,
    answerMs,
    deleteDelayMs: settings.deleteDelayMs,
    needsDefault: isUndecided,
  };
}
