import { expect, test } from "vitest";
import { agreedOffset } from "./clean-reports.ts";

test("an agreement needs every replica that any report names, and takes the lowest offset", () => {
  const reports = [
    { group: 1, replica: 1, cleanOffset: 30, placed: [1, 2] },
    { group: 1, replica: 2, cleanOffset: 20, placed: [1, 2, 3] },
    { group: 1, replica: 3, cleanOffset: 40, placed: [1, 2, 3] },
  ];
  const offsets = [1, 2, 3].map((count) => agreedOffset(reports.slice(0, count)));
  expect(offsets).toEqual([undefined, undefined, 20]);
});
