import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** An entry point of a released package. */
export interface EntryPoint {
  /** What programs import. */
  readonly specifier: string;
  /** Its declaration file, from the folder `packages`. */
  readonly path: string;
  readonly names: readonly string[];
}

/** The declarations that a release shipped. */
export interface Declarations {
  /** Their text by path, from the folder `packages`. */
  readonly files: ReadonlyMap<string, string>;
  readonly entryPoints: readonly EntryPoint[];
}

/** Each specifier with its file in a bundled release, and in 0.1.0, which had no bundles. */
const ENTRY_POINTS = [
  ["@stratalog/client", "client/lib/index.d.cts", "client/dist/index.d.ts"],
  ["@stratalog/client/fetch", "client/lib/fetch.d.cts", ""],
  ["@stratalog/client/level", "client/lib/level.d.cts", "client/dist/level/index.d.ts"],
  ["@stratalog/client/opentelemetry", "client/lib/opentelemetry.d.cts", ""],
  ["@stratalog/client/postgres", "client/lib/postgres.d.cts", ""],
  ["@stratalog/client/testing", "client/lib/testing.d.cts", "client/dist/testing/index.d.ts"],
  ["@stratalog/testing", "testing/lib/index.d.cts", "testing/dist/index.d.ts"],
] as const;

/** The packages of 0.1.0 whose types the SDK's declarations import. */
export const UNBUNDLED_IMPORTS = ["base", "protocol", "record-batch"];

/**
 * Interfaces that are not exported and stand for a `Consumer` or a `Queue` in the calls of a
 * transaction. Programs pass those classes, so the interfaces themselves may change.
 */
const STAND_IN = /^interface (ClaimingConsumer|JobQueue)\b[^]*?^\}/gm;

const CLASS_OR_OPTIONS = /^(?:export )?(?:declare class|interface \w+Options) .*\{\n[^]*?^\}/gm;

/** A member whose comment says `@internal`, up to the semicolon that ends it. */
const INTERNAL_MEMBER =
  /^( +)\/\*\*(?:(?!\*\/)[^])*@internal[^]*?\*\/\n(?:\1 .*\n|\1\S.*\n)*?\1\S.*;\n/gm;

/** Reads the declarations of a built release, without private and internal members. */
export function readDeclarations(packages: string): Declarations {
  const isBundled = existsSync(join(packages, "client/lib"));
  const folders = isBundled
    ? ["client/lib", "testing/lib"]
    : ["client", "testing", ...UNBUNDLED_IMPORTS].map((name) => `${name}/dist`);
  const files = new Map<string, string>();
  for (const folder of folders) {
    for (const name of readdirSync(join(packages, folder), { recursive: true, encoding: "utf8" })) {
      if (!/\.d\.c?ts$/.test(name)) continue;
      const text = readFileSync(join(packages, folder, name), "utf8");
      files.set(
        join(folder, name),
        text
          .replaceAll(CLASS_OR_OPTIONS, publicPartOf)
          .replaceAll(STAND_IN, "type $1<_ = unknown> = any;"),
      );
    }
  }
  const entryPoints = ENTRY_POINTS.flatMap(([specifier, bundled, unbundled]) => {
    const path = isBundled ? bundled : unbundled;
    const isAddedLater = unbundled === "" && !files.has(path);
    return isAddedLater ? [] : [{ specifier, path, names: exportsOf(files, path) }];
  });
  return { files, entryPoints };
}

function publicPartOf(declaration: string): string {
  return declaration.replace(/^ +#private;\n/m, "").replaceAll(INTERNAL_MEMBER, "");
}

function exportsOf(files: ReadonlyMap<string, string>, path: string): readonly string[] {
  const text = files.get(path) ?? "";
  const listed = [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(
    ([, list = ""]) => list.match(/\w+(?=\s*(?:,|$))/g) ?? [],
  );
  const declared = [...text.matchAll(/^export (?:interface|type) (\w+)/gm)].map(
    ([, name = ""]) => name,
  );
  const forwarded = [...text.matchAll(/^export type \* from "(.*)\.[jt]s"/gm)].flatMap(([, file]) =>
    exportsOf(files, join(dirname(path), `${file}.d.ts`)),
  );
  return [...listed, ...declared, ...forwarded];
}
