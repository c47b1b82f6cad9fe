import { MemoryObjectStore } from "@stratalog/object-store";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { skipGap, withGaps } from "../core/archive-gaps.ts";
import { objectName, partitionFolder } from "../core/object-name.ts";
import { baseFolder } from "../core/restore-points.ts";
import { findMissingObjects } from "./lost-objects.ts";
import { restoredState, StoredPartition } from "./stored-partition.ts";

const PLACE = { topicId: "orders", partition: 0, generation: 0 };
const MARK = {
  startOffset: 2,
  endOffset: 30,
  completeOffset: 0,
  base: { clusterId: "old", term: 1, attempt: 0, endOffset: 10 },
  homes: [
    { clusterId: "old", fromOffset: 0 },
    { clusterId: "new", fromOffset: 20 },
  ],
};
/** Each holds ten offsets. */
const FOLDERS = [
  baseFolder(PLACE, MARK.base),
  partitionFolder("old", PLACE),
  partitionFolder("new", PLACE),
];
const NO_TOTALS = { bytesBefore: 0, maxTimestampMs: 0, closedMs: 0, lastCrc: 0 };

it("gives up exactly the offsets that no object has, however the objects overlap", async () => {
  const spans = fc.array(fc.tuple(fc.nat(29), fc.integer({ min: 1, max: 6 })));
  await fc.assert(
    fc.property(spans, async (all) => {
      const store = new MemoryObjectStore();
      const objects = all.map(([firstOffset, span]) => {
        const at = Math.floor(firstOffset / 10);
        const fields = {
          firstOffset,
          endOffset: Math.min(firstOffset + span, 10 * at + 10),
          ...NO_TOTALS,
        };
        store.objects.set(objectName(FOLDERS[at], fields), new Uint8Array(1));
        return fields;
      });
      const stored = new StoredPartition(store, PLACE);
      const state = withGaps(MARK, await findMissingObjects(stored, MARK));
      const followed = [];
      for await (const object of stored.baseAndChain(state)) followed.push(object);
      for (let offset = MARK.startOffset; offset < MARK.endOffset; offset++) {
        const hasIt = (object) => object.firstOffset <= offset && offset < object.endOffset;
        expect(skipGap(state, offset) === offset).toBe(objects.some(hasIt));
        expect(followed.some(hasIt)).toBe(objects.some(hasIt));
      }
      expect(restoredState(state, followed.at(-1)).endOffset).toBe(MARK.endOffset);
      expect(await findMissingObjects(stored, state)).toEqual([]);
    }),
  );
});

it("forgets a gap beyond the restored end, because new records get its offsets", () => {
  const state = withGaps(MARK, [{ fromOffset: 15, endOffset: 18 }]);
  expect(restoredState(state, undefined)).not.toHaveProperty("gaps");
});
