import { expect, it } from "vitest";
import { ProbeSearch } from "./probe-search.ts";

/** The index of the job that becomes the probe, of offers such as "a2" for job a at attempt 2. */
function probeAmong(offers: readonly string[], stepMs = 0): number {
  const search = new ProbeSearch(0);
  return offers.findIndex((offer, at) => {
    const job = { address: offer.slice(0, -1), attempt: Number(offer.at(-1)), attempts: 5 };
    return search.accepts(job, at * stepMs);
  });
}

it("the probe is a job that has used few attempts", () => {
  expect(probeAmong(["a2", "a2", "b2", "a2", "c1"])).toBe(4);
  expect(probeAmong(["a3", "b2", "a3", "a3", "b2"])).toBe(4);
  expect(probeAmong(["a3", "a3", "a3"])).toBe(2);
});

it("the search for a probe has limits", () => {
  const many = Array.from({ length: 50 }, (_, at) => `${at}-3`);
  expect(probeAmong(many)).toBe(16);
  expect(probeAmong(["gone2", ...many])).toBe(32);
  expect(probeAmong(many, 60_000)).toBe(1);
});
