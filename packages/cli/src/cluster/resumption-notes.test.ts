import { expect, test } from "vitest";
import { resumptionNotes } from "./resumption-notes.ts";

const BILLING = {
  kind: "group",
  name: "billing",
  from: "verified",
  pendingCount: 0,
  repeatedCount: 0,
  deletedCount: 0,
};

function notes(consumer: object, report = {}): string {
  const whole = { laggingTopics: [], ...report };
  return resumptionNotes({ ...whole, consumers: [{ ...BILLING, ...consumer }] }).join("\n");
}

test("a plan is silent about a group with nothing to do, but counts the jobs of every queue", () => {
  expect(notes({})).toBe("");
  expect(notes({ kind: "queue", topic: "orders" })).toBe(
    "queue billing on orders: 0 jobs will run again",
  );
});

test.each([
  [{ from: "newest" }, {}, /skipped, as you chose, by group billing/],
  [{ deletedCount: 1 }, {}, /group billing skips 1 record that/],
  [{ isTransactional: true, pendingCount: 3 }, {}, /group billing uses transactions.* twice/],
  [{ repeatsAfter: ["pricing"] }, {}, /group billing may repeat results, .* group pricing/],
  [{ repeats: "possible" }, {}, /repeat results too: group billing/],
  [{ kind: "queue", lostCount: 2 }, {}, /queue billing had finished 2 jobs/],
  [{ uncommittedCount: 2 }, {}, /no offset for 2 records.* --rewind billing/],
  [{ unverifiedTopics: ["clicks"] }, {}, /also writes to clicks .* --rewind billing/],
])("a plan names the risk of %o with %o", (consumer, report, expected) => {
  expect(notes(consumer, report)).toMatch(expected);
});
