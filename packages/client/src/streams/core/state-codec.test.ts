import * as fc from "fast-check";
import { expect, it } from "vitest";
import { bytesOfState, packState, unpackState } from "./state-codec.ts";

const { state } = fc.letrec((tie) => ({
  state: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(null, 0, "", false, "undefined at 0\n"),
    fc.array(tie("state"), { maxLength: 3 }),
    fc
      .array(
        fc.tuple(
          fc.constantFrom("b", "a", "2", "1", "__proto__"),
          fc.option(tie("state"), { nil: undefined, freq: 2 }),
        ),
        { maxLength: 4 },
      )
      .map(Object.fromEntries),
  ),
}));

it("restores undefined fields in their places, and tells them from null", async () => {
  const shown = (value) => JSON.stringify(value, (_key, one) => (one === undefined ? "?" : one));
  await fc.assert(
    fc.property(state, (given) => {
      const { packed } = packState(given, undefined);
      for (const form of [packed, bytesOfState(packed)]) {
        expect(shown(unpackState(form, undefined))).toBe(shown(given));
      }
    }),
  );
});

it("writes plain JSON only where that restores the state", () => {
  expect(packState({ a: null }, undefined).packed).toBe('{"a":null}');
  expect(() => JSON.parse(packState({ a: undefined }, undefined).packed)).toThrow(SyntaxError);
  expect(packState({ a: undefined, b: new Date(0) }, undefined).loss).toContain('Date in "b"');
});
