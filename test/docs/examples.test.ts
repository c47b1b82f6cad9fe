// Every TypeScript example of the manual compiles, or is a copy from examples/.
//
// A `ts` block is compiled as a module of its own. It may use the names that given/every-page.ts
// exports, and those of its page's file: given/guides/queues.ts for docs/guides/queues.md, and
// given/packages/client.ts for packages/client/README.md. A page's name hides a common one, and a
// block may redeclare any of them. A `typescript` block is a file of examples/, or a part of one.
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { readSourceTree } from "../kit/repository/source-tree.ts";
import { pages } from "../kit/repository/told-commands.ts";
import { TUTORIAL } from "./tutorial-steps.ts";
import { repositoryRoot } from "../kit/skips.ts";

const MANUAL =
  /^(?:docs\/(?:getting-started|guides|operations|recipes)\/|packages\/(?:client|testing)\/README)/;
/** test/upgrade/released-types.test.ts compiles this example, with a user's compiler options. */
const UPGRADE_ADVICE = "& { value?: Serde<V> }";
const GIVEN = join(repositoryRoot, "test/docs/given");
const IMPORTS = /^(?:\s*(?:\/\/.*\n|import\s[^;]*;))*/;

interface Example {
  readonly page: string;
  /** The line of the block's opening fence. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
}

// The tutorial's programs import each other, so own-project.test.ts compiles and runs them.
const examples: readonly Example[] = pages()
  .filter(({ path }) => MANUAL.test(path) && path !== TUTORIAL)
  .flatMap(({ path: page, text }) =>
    [...text.matchAll(/^```(ts|typescript)\n([^]*?)^```$/gm)].map((match) => ({
      page,
      line: text.slice(0, match.index).split("\n").length,
      language: match[1]!,
      code: match[2]!,
    })),
  );
const files = readSourceTree(join(repositoryRoot, "examples")).files.map(({ text }) => text);

/** A statement for each name that a file of given names exports, which brings it into scope. */
function declarationsOf(path: string): readonly (readonly [string, string])[] {
  if (!existsSync(path)) return [];
  const module = JSON.stringify(path);
  const exported = /^export (?:declare )?(const|let|function|class|interface|type) (\w+)/gm;
  return [...readFileSync(path, "utf8").matchAll(exported)].map(([, kind, name = ""]) => {
    if (kind === "let") return [name, `declare let ${name}: typeof import(${module}).${name};`];
    const isType = kind === "interface" || kind === "type";
    return [name, `import ${isType ? "type " : ""}{ ${name} } from ${module};`];
  });
}

/** The example as a module, in which its lines have the numbers that they have on the page. */
function moduleOf({ page, line, code }: Example): string {
  const padding = "\n".repeat(line);
  // A block that exports something is complete, and cannot be put into braces.
  if (/^export /m.test(code)) return padding + code;
  const imports = IMPORTS.exec(code)![0];
  const imported = new Set(imports.replaceAll(/"[^"]*"|\/\/.*/g, "").match(/\w+/g));
  const own = `${page.replaceAll(/^docs\/|(?:\/README)?\.md$/g, "")}.ts`;
  const given = new Map(
    ["every-page.ts", own].flatMap((name) => declarationsOf(join(GIVEN, name))),
  );
  const head = [...given].filter(([name]) => !imported.has(name)).map(([, statement]) => statement);
  return `${head.join("")}${padding}${imports}{${code.slice(imports.length)}}\n`;
}

it("a `typescript` block of the manual is a copy from examples/", () => {
  const copies = examples.filter(({ language }) => language === "typescript");
  const differing = copies.filter(({ code }) => !files.some((text) => text.includes(code)));
  expect(differing.map(({ page, line }) => `${page}:${line}`)).toEqual([]);
});

it("the `ts` blocks of the manual compile", async () => {
  const compiled = examples.filter(
    ({ language, code }) =>
      language === "ts" && !files.includes(code) && !code.includes(UPGRADE_ADVICE),
  );
  expect(compiled.length).toBeGreaterThan(15);
  // Inside node_modules, so that an example finds the packages that the repository has installed.
  const folder = await mkdtemp(join(repositoryRoot, "node_modules/.manual-types-"));
  const names = compiled.map(({ page, line }) => `${page.replaceAll("/", "_")}-${line}.mts`);
  for (const [at, name] of names.entries()) {
    await writeFile(join(folder, name), moduleOf(compiled[at]!));
  }
  const types = (name: string): string[] => [
    join(repositoryRoot, `packages/${name}/lib/index.d.cts`),
  ];
  const config = {
    extends: join(repositoryRoot, "tsconfig.test.json"),
    compilerOptions: {
      incremental: false,
      tsBuildInfoFile: null,
      paths: { "@stratalog/client": types("client"), "@stratalog/testing": types("testing") },
    },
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
