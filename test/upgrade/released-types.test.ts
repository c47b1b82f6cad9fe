import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { blocksOf } from "../kit/repository/told-commands.ts";
import { repositoryRoot } from "../kit/skips.ts";
import { type Declarations, readDeclarations, UNBUNDLED_IMPORTS } from "./released-declarations.ts";
import { packagesOf, RELEASES, releasedProgram } from "../kit/repository/releases.ts";
import { UserProject } from "./user-project.ts";

// The compiler compares the types that each release shipped with those that this build ships:
// every export and every member still exists, every call takes the arguments that it took and
// returns what it promised, and every object of options is still accepted.

/** Fakes for the SDK's own tests. They follow its internals, so only their names are compared. */
const FAKES = "@stratalog/client/testing";

/** Types that the SDK returns and that gain cases with new features. They may not lose any. */
const GROWING = new Set(["ErrorCode", "UserGrant"]);

/** Its calls are generic over the gRPC contract, so the compiler cannot relate two copies. */
const CONNECTION = "Connection";

/**
 * Turns methods into functions. The compiler accepts a method whose parameters have become
 * narrower, and does not accept such a function.
 */
const AS_FUNCTIONS =
  "{ [K in keyof T]: T[K] extends (...args: infer A) => infer R ? (...args: A) => R : T[K] }";

/** Each side has an alias of its own: of two uses of one alias, only the arguments are compared. */
const HELPERS = [
  "type KeysOf<T> = T extends object ? keyof T : never;",
  `type NewCalls<T> = ${AS_FUNCTIONS};`,
  `type OldCalls<T> = ${AS_FUNCTIONS};`,
];

/** Type arguments for the parameters that have no default. */
function argumentsFor(parameters = ""): string {
  const required = parameters.split(",").filter((one) => one !== "" && !one.includes("="));
  return required.length === 0 ? "" : `<${required.map(() => "string").join(", ")}>`;
}

/**
 * A program gets its producers, records and errors from the SDK that it runs with. So where the
 * released declarations mention such a class, they are made to mean the class of this build. The
 * released class stays beside it, with the prefix `Released`.
 */
function withCurrentClasses(text: string, specifiers: ReadonlyMap<string, string>): string {
  return text.replaceAll(
    /^(export )?((?:declare )?(?:class|interface|type)) (\w+)(?=[ <])/gm,
    (line, exported, keywords, name) => {
      const specifier = specifiers.get(name);
      const isReplaced = keywords.endsWith("class") || GROWING.has(name) || name === CONNECTION;
      if (specifier === undefined || !isReplaced) return line;
      const forward = exported === undefined ? "" : ` export { ${name} };`;
      return `import { ${name} } from "${specifier}";${forward} export ${keywords} Released${name}`;
    },
  );
}

/** Statements that compile only if this build's export `name` can stand for the released one. */
function checksOf(name: string, files: Declarations["files"], folder: string): readonly string[] {
  // The bundler numbers types of the same name, and the number may go to the public one.
  const isExported = (local: string) =>
    [...files.values()].some((it) => it.includes(` ${local} as `));
  const declared = isExported(`${name}$1`) && !isExported(name) ? `${name}\\$1` : name;
  const pattern = new RegExp(
    `^(?:export )?(?:declare )?(class|interface|type|function|const) ${declared}\\b(?!\\$)(?:<([^>]*)>)?`,
    "m",
  );
  const declaring = [...files].filter(([, text]) => pattern.test(text));
  const [path, text] = declaring.find(([at]) => at.startsWith(folder)) ?? declaring[0]!;
  const [, kind, parameters] = pattern.exec(text) ?? [];
  if (kind === "function" || kind === "const") return [`New.${name} satisfies typeof Old.${name};`];
  const type = `${name}${argumentsFor(parameters)}`;
  const released = `import("./${moduleOf(path)}").Released${type}`;
  if (kind === "class") {
    const isOnlyType = [...files.values()].some((it) => it.includes(`, type ${name},`));
    return [
      ...(isOnlyType ? [] : [`New.${name};`]),
      `(it: New.${type}): ${released} => it;`,
      `(it: NewCalls<New.${type}>): OldCalls<${released}> => it;`,
    ];
  }
  if (GROWING.has(name)) return [`(it: ${released}): New.${type} => it;`];
  const members = `(key: KeysOf<Old.${type}>): KeysOf<New.${type}> => key;`;
  const isInput = /Options$|^New[A-Z]/.test(name);
  return isInput ? [members, `(it: Old.${type}): New.${type} => it;`] : [members];
}

function moduleOf(declarationFile: string): string {
  return declarationFile.replace(/\.d\.(c?)ts$/, ".$1js");
}

/** Writes the released declarations and the checks. Returns the lines of each file of checks. */
async function writeChecks(project: UserProject, { files, entryPoints }: Declarations) {
  const specifiers = new Map(
    entryPoints
      .filter(({ specifier }) => specifier !== FAKES)
      .flatMap(({ specifier, names }) => names.map((name) => [name, specifier] as const)),
  );
  for (const [path, text] of files) await project.write(path, withCurrentClasses(text, specifiers));
  const checks = new Map<string, readonly string[]>();
  for (const { specifier, path, names } of entryPoints) {
    expect(names).not.toEqual([]);
    const source =
      specifier === FAKES
        ? names.map((name) => `import type { ${name} } from "${specifier}";`)
        : [
            `import * as New from "${specifier}";`,
            `import type * as Old from "./${moduleOf(path)}";`,
            ...HELPERS,
            ...names.flatMap((name) => checksOf(name, files, path.split("/")[0] ?? "")),
          ];
    const file = `check-${checks.size}.ts`;
    checks.set(file, source);
    await project.write(file, source.join("\n"));
  }
  return checks;
}

describe.for(RELEASES)("the types of release $version", ({ version }) => {
  const program = releasedProgram(version, `the types of ${version}`) ?? "";

  it.skipIf(program === "")("fit those of this build", async () => {
    await using project = await UserProject.create();
    const checks = await writeChecks(project, readDeclarations(packagesOf(program)));
    const paths = Object.fromEntries(
      UNBUNDLED_IMPORTS.map((name) => [`@stratalog/${name}`, [`./${name}/dist/index.d.ts`]]),
    );
    const errors = await project.compile({ noEmit: true, paths });
    const explained = errors.map((error) => {
      const [, file = "", line] = /^(.*?)\((\d+),/.exec(error) ?? [];
      return `${checks.get(file)?.[Number(line) - 1] ?? ""}\n${error}`;
    });
    expect(explained.join("\n\n")).toBe("");
  });
});

it("a serde passes from one side's options to the other as the upgrade guide says", async () => {
  await using project = await UserProject.create();
  const guide = await readFile(join(repositoryRoot, "docs/reference/earlier-releases.md"), "utf8");
  const advice = blocksOf(guide).find(({ language }) => language === "ts")?.code ?? "";
  expect(advice).toContain("& { value?: Serde<V> }");
  await project.write("advice.ts", advice);
  await project.write(
    "others.ts",
    `import type { ProducerOptions, ReplayOptions, Serde, Stratalog } from "@stratalog/client";
    type Whole<V> = { value?: Serde<V> };
    export const readBack = <K, V>(log: Stratalog, options: ProducerOptions<K, V> & Whole<V>) =>
      log.replay<K, V>({ topic: "orders", value: options.value });
    export const serdeOf = <V>(options: ReplayOptions<string, V> & Whole<V>):
      Serde<V> | undefined => options.value;
    // 0.3.0 accepts these, which is why the fields cannot have the type Serde again.
    export const writing: ProducerOptions<string, number> =
      { value: { serialize: async () => "1" } };
    export const reading: ReplayOptions<string, number> =
      { topic: "t", value: { deserialize: () => 1 } };`,
  );
  expect(await project.compile({ noEmit: true, exactOptionalPropertyTypes: false })).toEqual([]);
});
