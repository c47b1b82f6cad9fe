import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  JOB_TEXT,
  jobText,
  parseJob,
  parseRevision,
  REVISION_TEXT,
  revisionText,
} from "./positions.ts";

const origin = fc.tuple(fc.uuid(), fc.uuid()).map((ids) => ids.join("/"));
const offset = fc.bigInt(0n, 10n ** 15n - 1n);

it("gives back the offset and the origin of a revision and of a job", async () => {
  await fc.assert(
    fc.property(fc.record({ partition: fc.nat(), offset, origin }), (place) => {
      const [revision, job] = [revisionText(place.offset, place.origin), jobText(place)];
      expect([REVISION_TEXT.test(revision), JOB_TEXT.test(job)]).toEqual([
        true,
        place.partition < 1e9,
      ]);
      expect(encodeURIComponent(revision + job)).toBe(revision + job);
      expect(parseRevision(revision)).toEqual({ offset: place.offset, origin: place.origin });
      if (place.partition < 1e9) expect(parseJob(job)).toEqual(place);
    }),
  );
});

it("reads the forms that callers have stored", () => {
  const ids = "707a6e06-415e-45ef-9c66-141c3cd46469/b2886652-c102-4738-be78-3c12eeb91235";
  const suffix = "cHpuBkFeRe-cZhQcPNRkabKIZlLBAkc4vng8Eu65EjU";
  expect(parseRevision(`17.${suffix}`)).toEqual({ offset: 17n, origin: ids });
  expect(parseJob(`2.17.${suffix}`)).toEqual({ partition: 2, offset: 17n, origin: ids });
  expect(parseJob("2/17")).toEqual({ partition: 2, offset: 17n, origin: undefined });
  expect(REVISION_TEXT.test(`17.${suffix.slice(1)}`)).toBe(false);
});
