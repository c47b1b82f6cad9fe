// Every TypeScript example of the manual compiles, or is a copy from examples/. A `ts` block is
// compiled as a module of its own. A `typescript` block is a file of examples/, or a part of one.
// The `@example` of a doc comment is a `ts` block too.
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { HOME } from "../../../scripts/site/pages.mjs";
import { examplesOf, fileNameOf, MANUAL, moduleOf } from "../../kit/repository/manual-examples.ts";
import { readSourceTree } from "../../kit/repository/source-tree.ts";
import { pages } from "../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../kit/skips.ts";

const GIVEN = join(repositoryRoot, "test/repository/docs/given");
const given = {
  folder: GIVEN,
  files: new Map(readSourceTree(GIVEN).files.map(({ path, text }) => [path, text])),
};
const examples = pages()
  .filter(({ path }) => MANUAL.test(path) || path === HOME)
  // The blocks of the site's first page are indented, because they are in a list.
  .map(({ path, text }) => ({ path, text: path === HOME ? text.replaceAll(/^ {2}/gm, "") : text }))
  .flatMap(({ path, text }) => examplesOf(path, text));
const commented = ["packages/client", "packages/testing"].map((folder) => {
  const sources = readSourceTree(join(repositoryRoot, folder, "src"))
    .files.filter(({ path }) => path.endsWith(".ts"))
    .map(({ path, text }) => ({ path: `${folder}/src/${path}`, text: withoutStars(text) }));
  return { folder, sources, blocks: sources.flatMap(({ path, text }) => examplesOf(path, text)) };
});
const files = readSourceTree(join(repositoryRoot, "examples")).files.map(({ text }) => text);

/** Source text in which the lines of doc comments are plain Markdown. */
function withoutStars(text: string): string {
  return text.replaceAll(/^[ \t]*\* ?/gm, "");
}

it("one topic can have any deduplication window and any erasure deadline of the examples", () => {
  const text = [...pages().map((page) => page.text), ...files].join("\n");
  const daysOf = (option: string): number[] =>
    [...text.matchAll(new RegExp(`${option}: (\\d+) \\* (?:DAY_MS|86_400_000)`, "g"))].map(
      ([, days]) => Number(days),
    );
  const [windows, deadlines] = [daysOf("windowMs"), daysOf("withinMs")];
  expect(Math.min(windows.length, deadlines.length)).toBeGreaterThan(0);
  expect(2 * Math.max(...windows)).toBeLessThanOrEqual(Math.min(...deadlines));
});

it("a `typescript` block of the manual is a copy from examples/", () => {
  const copies = examples.filter(({ language }) => language === "typescript");
  const differing = copies.filter(({ code }) => !files.some((text) => text.includes(code)));
  expect(differing.map(({ page, line }) => `${page}:${line}`)).toEqual([]);
});

describe.each(commented)("an `@example` of $folder", ({ folder, sources, blocks }) => {
  it("is a `ts` block, so that it is compiled", () => {
    const others = sources.filter(({ text }) => /(?<!\w)@example\s(?!```ts\n)/.test(text));
    expect(others.map(({ path }) => path)).toEqual([]);
  });

  it("is in the shipped declarations, where editors find it", () => {
    const lib = join(repositoryRoot, folder, "lib");
    const shipped = readdirSync(lib, { recursive: true, encoding: "utf8" })
      .filter((name) => /\.d\.[cm]?ts$/.test(name))
      .map((name) => withoutStars(readFileSync(join(lib, name), "utf8")))
      .join("");
    const missing = blocks.filter(({ code }) => !shipped.includes(code));
    expect(blocks).not.toEqual([]);
    expect(missing.map(({ page, line }) => `${page}:${line}`)).toEqual([]);
  });
});

it("the `ts` blocks of the manual and of doc comments compile", async () => {
  const compiled = [...examples, ...commented.flatMap(({ blocks }) => blocks)].filter(
    ({ language, code }) => language === "ts" && !files.includes(code),
  );
  expect(compiled.length).toBeGreaterThan(15);
  // Inside node_modules, so that an example finds the packages that the repository has installed.
  const folder = await mkdtemp(join(repositoryRoot, "node_modules/.manual-types-"));
  const names = compiled.map(fileNameOf);
  for (const [at, name] of names.entries()) {
    await writeFile(join(folder, name), moduleOf(compiled[at]!, given));
  }
  const config = {
    extends: join(repositoryRoot, "examples/tsconfig.json"),
    compilerOptions: { allowImportingTsExtensions: true, rewriteRelativeImportExtensions: false },
    include: [],
    files: names,
  };
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify(config));
  const tsc = join(repositoryRoot, "scripts/node_modules/typescript/bin/tsc");
  const said = await promisify(execFile)(process.execPath, [tsc, "-p", "."], { cwd: folder }).then(
    () => "",
    (error: { readonly stdout?: string }) => error.stdout ?? "no compiler",
  );
  await rm(folder, { recursive: true });
  expect(said).toBe("");
});
