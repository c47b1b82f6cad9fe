import {
  CodedError,
  type QueueDescription,
  type QueueSummary,
  type Stratalog,
} from "@stratalog/client";
import type { Output } from "../output/output.ts";

/** Each description makes a broker ask every leader of its queue. */
const DESCRIPTIONS_AT_ONCE = 8;

/** Describes queues, without those that were deleted meanwhile. Says which counts are partial. */
export async function describeQueues(
  client: Stratalog,
  queues: readonly QueueSummary[],
  { output, signal }: { readonly output: Output; readonly signal: AbortSignal },
): Promise<readonly QueueDescription[]> {
  const describe = async ({ name, topic }: QueueSummary): Promise<QueueDescription[]> => {
    try {
      return [await client.admin().describeQueue({ name, topic }, { signal })];
    } catch (error) {
      if (CodedError.from(error).code === "QUEUE_NOT_FOUND") return [];
      throw error;
    }
  };
  const described: QueueDescription[] = [];
  for (let from = 0; from < queues.length; from += DESCRIPTIONS_AT_ONCE) {
    const some = await Promise.all(queues.slice(from, from + DESCRIPTIONS_AT_ONCE).map(describe));
    described.push(...some.flat());
  }
  for (const { name, failures } of described) {
    if (failures.length === 0) continue;
    const numbers = failures.map(({ partition }) => partition).join(", ");
    output.note(
      `strata: the counts of ${name} do not include partition ${numbers}, which has not ` +
        "responded",
    );
  }
  return described;
}

/** A description for JSON, in which an error would lose its message. */
export function queueAsJson(queue: QueueDescription): object {
  const failures = queue.failures.map(({ partition, error: { code, message } }) => ({
    partition,
    error: { code, message },
  }));
  return { ...queue, failures };
}
