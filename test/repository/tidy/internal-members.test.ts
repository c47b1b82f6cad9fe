import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../kit/skips.ts";

const SOURCE = join(repositoryRoot, "packages/client/src");
const read = (path: string): string => readFileSync(join(SOURCE, path), "utf8");

/** The comment of a member, and the member's name. */
const MEMBER = /^ {2}(\/\*\*(?:(?!\*\/)[^])*\*\/)\n {2}(?:(?:async|get|readonly) )*(\w+)/gm;

// Editors hide no member for `@internal`, but they strike through a deprecated one.
test("every internal member of the SDK's public classes is deprecated, with advice", () => {
  const paths = [...read("index.ts").matchAll(/^export \{[^}]*\} from "(\..*)";/gm)].map(
    ([, path]) => path!,
  );
  const internal = paths
    .flatMap((path) => read(path).match(/^export class [^]*?^\}/gm) ?? [])
    .flatMap((text) => [...text.matchAll(MEMBER)])
    .filter(([, comment, name]) => comment!.includes("@internal") && name !== "constructor");
  expect(internal).not.toEqual([]);
  const unmarked = internal.filter(([, comment]) => !/@deprecated \S/.test(comment!));
  expect(unmarked.map(([, , name]) => name)).toEqual([]);
});
