import type { SourceTree, TextFile } from "../../test/kit/repository/source-tree.ts";

/** Code that takes its input from TEST_SEED, through fast-check or by asking for a seed. */
const USES_SEED = /^import .* from "fast-check";|^import \{[^}]*\btestSeeds?\b[^}]*\} from/m;
const TEST_SUPPORT = /^(?:test|lab)\/|^packages\/.+\/src\/testing\//;

/**
 * The test files that try something else with another TEST_SEED: those that use the seed
 * themselves, and those that import a function or class from test support that does.
 */
export function seededTests(tree: SourceTree): string[] {
  const files = tree.files.filter(({ path }) => path.endsWith(".ts"));
  const isTest = ({ path }: TextFile): boolean => path.endsWith(".test.ts");
  const support = files.filter((file) => !isTest(file) && TEST_SUPPORT.test(file.path));
  // Following names and not files keeps out the tests that share only an index.ts with seeded code.
  const seededNames = new Set<string>();
  const isSeeded = ({ text }: TextFile): boolean =>
    USES_SEED.test(text) || importedNames(text).some((name) => seededNames.has(name));
  for (let knownCount = -1; knownCount < seededNames.size;) {
    knownCount = seededNames.size;
    for (const { text } of support.filter(isSeeded)) {
      for (const name of exportedNames(text)) seededNames.add(name);
    }
  }
  return files.filter((file) => isTest(file) && isSeeded(file)).map(({ path }) => path);
}

function importedNames(text: string): string[] {
  const lists = Array.from(text.matchAll(/^import \{([^}]*)\}/gm), ([, list = ""]) => list);
  return lists.flatMap((list) => list.split(",").map((name) => name.trim().replace(/ as .*/, "")));
}

function exportedNames(text: string): string[] {
  const exported = text.matchAll(/^export (?:async )?(?:function|class|const) (\w+)/gm);
  return Array.from(exported, ([, name = ""]) => name);
}
