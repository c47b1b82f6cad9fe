import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsOn } from "@stratalog/base/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { shellArgument } from "./shell-argument.ts";
import { STRATA, strataCommand } from "./strata-command.ts";

let folder = "";

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "strata-command-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

function binOf(...path: readonly string[]): string {
  const bin = join(folder, ...path);
  mkdirSync(bin, { recursive: true });
  return bin;
}

it.runIf(runsOn("POSIX", "symbolic links"))(
  "is npx below a project with an installation of any kind",
  () => {
    const below = binOf("src");
    const bin = binOf("node_modules", ".bin");
    symlinkSync(STRATA, join(bin, "stratalog"));
    expect(strataCommand({ folder: below, path: "" })).toBe("npx stratalog");
    rmSync(join(bin, "stratalog"));
    writeFileSync(
      join(bin, "stratalog"),
      'exec node "$basedir/../@stratalog/cli/bin/strata.js" "$@"',
    );
    expect(strataCommand({ folder, path: "" })).toBe("npx stratalog");
  },
);

it.runIf(runsOn("POSIX", "symbolic links"))("is `strata` where it is installed globally", () => {
  const bin = binOf("bin");
  symlinkSync(STRATA, join(bin, "strata"));
  expect(strataCommand({ folder, path: `/nowhere:${bin}` })).toBe("strata");
});

it("is `node` and a path without an installation, and beside another program of that name", () => {
  writeFileSync(join(binOf("node_modules", ".bin"), "stratalog"), "#!/bin/sh\necho a stranger");
  expect(strataCommand({ folder, path: binOf("bin") })).toBe(`node ${shellArgument(STRATA)}`);
});
