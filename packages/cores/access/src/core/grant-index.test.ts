import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ADMINISTRATION, checkGrant, type Grant, RIGHTS } from "./grant.ts";
import { GrantIndex } from "./grant-index.ts";

const name = fc.stringMatching(/^[ab]{1,3}$/);
const right = fc.constantFrom(...RIGHTS);
const resource = fc.constantFrom("topic" as const, "group" as const);
const grant = fc.record({
  right,
  resource,
  pattern: fc.oneof(name, fc.stringMatching(/^[ab]{0,2}\*$/)),
});

test("an index allows what one of its grants says, and nothing else", async () => {
  const property = fc.property(
    fc.array(grant, { maxLength: 10 }),
    fc.record({ right, resource, name }),
    (grants, asked) => {
      const says = (one: Grant): boolean =>
        one.resource === asked.resource &&
        (one.right === asked.right || asked.right === "describe") &&
        new RegExp(`^${one.pattern.replace("*", ".*")}$`).test(asked.name);
      const index = new GrantIndex(grants);
      expect(index.allows(asked.right, asked.resource, asked.name)).toBe(grants.some(says));
      expect(index.allows(asked.right, "cluster", "")).toBe(false);
      expect(
        new GrantIndex([...grants, ADMINISTRATION]).allows(asked.right, asked.resource, asked.name),
      ).toBe(true);
    },
  );
  await fc.assert(property, { numRuns: 1_000 });
});

test.each([
  ["pay*", true],
  ["pay.*", true],
  ["pay.", false],
  ["pay.eu*", false],
])("a grant on %s covers the prefix pay.: %s", (pattern, covers) => {
  const index = new GrantIndex([{ right: "read", resource: "topic", pattern }]);
  expect(index.allows("read", "topic", "pay.*")).toBe(covers);
});

test.each<Grant>([
  { right: "read", resource: "topic", pattern: "" },
  { right: "read", resource: "topic", pattern: "*.eu" },
  { right: "read", resource: "topic", pattern: "pay**" },
  { right: "write", resource: "group", pattern: "billing" },
  { right: "read", resource: "cluster", pattern: "" },
  { right: "manage", resource: "cluster", pattern: "pay*" },
])("$right on $resource $pattern is refused, because it would mislead", (wrong) => {
  expect(checkGrant(wrong)).toEqual(expect.any(String));
});
