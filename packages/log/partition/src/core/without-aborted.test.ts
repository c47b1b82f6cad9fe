import { baseOffsetOf, patchBaseOffset, splitBatches } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { testBatch } from "../testing/replica-harness.ts";
import { withoutAborted } from "./without-aborted.ts";

/** The batch of offsets 2 × `number` and the next one. */
function batchAt(number: number): Uint8Array {
  const batch = testBatch({ values: ["a", "b".repeat(number)] });
  patchBaseOffset(batch, 0, 2 * number);
  return batch;
}

function aborting(isAborted: (number: number) => boolean) {
  return { isAborted: (bytes: Uint8Array, at = 0) => isAborted(baseOffsetOf(bytes, at) / 2) };
}

it("leaves out exactly the aborted batches, however the batches are joined", async () => {
  const plans = fc.array(fc.record({ isAborted: fc.boolean(), isJoined: fc.boolean() }));
  const property = fc.property(plans, (plan) => {
    const elements: Uint8Array[] = [];
    for (const [number, { isJoined }] of plan.entries()) {
      elements.push(Buffer.concat([...(isJoined ? elements.splice(-1) : []), batchAt(number)]));
    }
    const transactions = aborting((number) => plan[number]?.isAborted === true);
    const kept = plan.flatMap(({ isAborted }, number) => (isAborted ? [] : [batchAt(number)]));
    const result = withoutAborted(elements, 0, transactions);
    expect(splitBatches(result.batches)).toEqual(kept.map((batch) => Buffer.from(batch)));
    expect(result.batches.filter(({ length }) => length === 0)).toEqual([]);
    expect(result.bytes).toBe(Buffer.concat(kept).length);
    expect(result.abortedCount).toBe(2 * (plan.length - kept.length));
  });
  await fc.assert(property);
});

it("reports consecutive aborted batches as one span, from the offset that was asked for", () => {
  const elements = [Buffer.concat([0, 1, 2, 3].map(batchAt)), batchAt(4)];
  const transactions = aborting((number) => number !== 2);
  expect(withoutAborted(elements, 1, transactions).abortedSpans).toEqual([
    { endOffset: 4, count: 3 },
    { endOffset: 10, count: 4 },
  ]);
});
