import { expect, it } from "vitest";
import { encodeJson, shape } from "./json-shape.ts";
import { stateFormat } from "./state-format.ts";
import { decodeUtf8 } from "./text.ts";

const format = stateFormat({
  version: 3,
  recordShape: shape.exact({ text: shape.text }),
  initialState: (): readonly string[] => [],
  replay: (state, { text }) => [...state, text],
  recordsOf: (state) => state.map((text) => ({ text })),
});

it.each([
  [0, 0],
  [3, 0],
  [8, 2],
  [9, 2],
])(
  "a snapshot of %d records of 256 Ki characters is plain JSON, after %d pauses",
  (count, pauses) => {
    const state = Array.from({ length: count }, (_, at) => `${at}é`.repeat(128 * 1024));
    const expected = encodeJson({ version: 3, records: state.map((text) => ({ text })) });
    expect(decodeUtf8(format.encodeSnapshot(state)) === decodeUtf8(expected)).toBe(true);
    expect([...(format.encodeSnapshotInSteps?.(state) ?? [])]).toHaveLength(pauses);
  },
);
