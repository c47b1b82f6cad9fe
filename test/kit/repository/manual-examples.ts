// The TypeScript examples of the manual, as modules that can be compiled.
//
// A `ts` block may use the names that test/repository/docs/given/every-page.ts exports, and those of its page's
// file: given/guides/queues.ts for docs/guides/queues.md, and given/packages/client.ts for
// packages/client/README.md and that package's doc comments. A page's name hides a common one, and a
// block may redeclare any of them.

/** The pages with examples. The tutorial's programs import each other, and have a test of their own. */
export const MANUAL: RegExp =
  /^(?:docs\/(?:getting-started|guides|operations|recipes)\/(?!tutorial\.md).*|packages\/(?:client|testing)\/README)\.md$/;
const IMPORTS = /^(?:\s*(?:\/\/.*\n|import\s[^;]*;))*/;

export interface Example {
  readonly page: string;
  /** The line of the block's opening fence. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
}

/** The files of given names. */
export interface GivenNames {
  /** Their folder, as an example imports from it. */
  readonly folder: string;
  /** The text of each, by its path in that folder. */
  readonly files: ReadonlyMap<string, string>;
}

/** The `ts` and `typescript` blocks of a page. */
export function examplesOf(page: string, text: string): readonly Example[] {
  return [...text.matchAll(/^```(ts|typescript)\n([^]*?)^```$/gm)].map((match) => ({
    page,
    line: text.slice(0, match.index).split("\n").length,
    language: match[1]!,
    code: match[2]!,
  }));
}

/** A statement for each name that a file of given names exports, which brings it into scope. */
function declarationsOf(file: string, given: GivenNames): readonly (readonly [string, string])[] {
  const module = JSON.stringify(`${given.folder}/${file}`);
  const exported = /^export (?:declare )?(const|let|function|class|interface|type) (\w+)/gm;
  return [...(given.files.get(file) ?? "").matchAll(exported)].map(([, kind, name = ""]) => {
    if (kind === "let") return [name, `declare let ${name}: typeof import(${module}).${name};`];
    const isType = kind === "interface" || kind === "type";
    return [name, `import ${isType ? "type " : ""}{ ${name} } from ${module};`];
  });
}

export function fileNameOf({ page, line }: Example): string {
  return `${page.replaceAll("/", "_")}-${line}.mts`;
}

/** The example as a module, in which its lines have the numbers that they have on the page. */
export function moduleOf({ page, line, code }: Example, given: GivenNames): string {
  const padding = "\n".repeat(line);
  // A block that exports something is complete, and cannot be put into braces.
  if (/^export /m.test(code)) return padding + code;
  const imports = IMPORTS.exec(code)![0];
  const imported = new Set(imports.replaceAll(/"[^"]*"|\/\/.*/g, "").match(/\w+/g));
  const own = `${page.replaceAll(/^docs\/|(?:\/README)?\.md$|\/src\/.*/g, "")}.ts`;
  const names = new Map(["every-page.ts", own].flatMap((file) => declarationsOf(file, given)));
  const head = [...names].filter(([name]) => !imported.has(name)).map(([, statement]) => statement);
  return `${head.join("")}${padding}${imports}{${code.slice(imports.length)}}\n`;
}
