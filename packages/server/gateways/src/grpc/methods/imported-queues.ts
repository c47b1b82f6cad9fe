import { type ImportedJobs, type ImportedQueue, offsetFromWire } from "@stratalog/protocol";

/** Translates the jobs of an import. The partition's leader checks their ranges. */
export function importedQueueOf({ queue: name, scannedTo, jobs }: ImportedQueue) {
  const unfinished = jobs.filter(({ death }) => death === null).map(rangeOf);
  const dead = jobs.flatMap((one) => {
    if (one.death === null) return [];
    const { sinceMs, code, failedCount, priority, keyHash, isSuperseded } = one.death;
    const { attempts, backoffMs } = one.death;
    const retry = {
      ...(attempts !== undefined && { attempts }),
      ...(backoffMs !== undefined && { backoffMs }),
    };
    const optional = {
      ...(isSuperseded && { isSuperseded }),
      ...((attempts ?? backoffMs) !== undefined && { retry }),
    };
    return { ...rangeOf(one), sinceMs, code, failedCount, priority, keyHash, ...optional };
  });
  return { name, scannedTo: offsetFromWire(scannedTo, "scanned_to"), jobs: { unfinished, dead } };
}

function rangeOf({ offset, count }: ImportedJobs) {
  return { offset: offsetFromWire(offset, "offset"), count: offsetFromWire(count, "count") };
}
