import { CodedError } from "@stratalog/base";
import type { ReplayPartition } from "../../replay/core/replay-plan.ts";

/**
 * Throws OFFSET_OUT_OF_RANGE if a fold from a partition's start would lack records. The records of
 * a compacted topic do not depend on earlier ones.
 */
export function checkFirstRecords(bounds: ReplayPartition, from: "earliest" | undefined): void {
  const { topic, partition, earliest, isCompacted } = bounds;
  if (earliest === 0 || isCompacted === true || from === "earliest") return;
  throw new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `offsets 0 to ${earliest - 1} of ${topic}/${partition} were deleted, so the view's states ` +
      'would lack them: to fold only the remaining records, pass from: "earliest"',
    { details: { topic, partition, offset: 0, logStartOffset: earliest } },
  );
}
