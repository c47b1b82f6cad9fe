import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../kit/skips.ts";

/** The first word of a member whose comment begins with `@internal`. */
const INTERNAL = /^ +\/\*\*[\s*]*@internal(?:(?!\*\/)[^])*\*\/\s*(\w+)/gm;

test.for(["client", "testing"])("the shipped types of %s have no internal member", (name) => {
  const lib = join(repositoryRoot, "packages", name, "lib");
  const internal = readdirSync(lib)
    .filter((file) => file.endsWith(".d.cts"))
    .flatMap((file) => [...readFileSync(join(lib, file), "utf8").matchAll(INTERNAL)]);
  expect(new Set(internal.map(([, word]) => word))).toEqual(new Set(["constructor"]));
});
