import {
  codeLines,
  type SourceTree,
  typescriptFiles,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** Tests and their support. The programs of the lab may draw new seeds. */
const TEST_CODE = /\.test\.ts$|^test\/|^packages\/.*\/src\/testing\/|\/simulator\/src\//;

/** Random names and payloads, from `randomUUID` or `randomBytes`, decide nothing and are allowed. */
const UNSEEDED =
  /\bMath\.random\b|\bmachineRandom\b|\brandomInt\b|\bDate\.now\(\) *%|(?:[sS]eed|SEED)\w* *[:=(] *Date\.now|\bSeededRandom\(Date\.now/;
const OTHER_SEED_VARIABLE = /\bprocess\.env(?:\["|\.)(?!TEST_SEED\b)\w*SEED\b/;

/** Whatever a test draws at random follows from TEST_SEED, so that a failure can be repeated. */
export function checkSeeds(tree: SourceTree): readonly Violation[] {
  const files = typescriptFiles(tree).filter(
    ({ path }) => TEST_CODE.test(path) && !path.startsWith("test/repository/tidy/"),
  );
  return files.flatMap((file) => {
    // The name of a variable is a string, which `codeLines` blanks.
    const lines = file.text.split("\n");
    return codeLines(file).flatMap((code, index) => {
      const found = UNSEEDED.exec(code) ?? OTHER_SEED_VARIABLE.exec(lines[index] ?? "");
      if (found === null) return [];
      const problem = `${found[0]} does not follow TEST_SEED: use testSeed or testRandom from @stratalog/base/testing`;
      return [{ path: file.path, line: index + 1, problem }];
    });
  });
}
