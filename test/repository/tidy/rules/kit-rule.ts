import { importsOf, type SourceTree, type Violation } from "../../../kit/repository/source-tree.ts";

const KIT = "test/kit";
/** In these folders of `test`, each subfolder has a subject of its own. */
const FOLDERS_OF_SUBJECTS = [
  "features",
  "limits",
  "network",
  "operations",
  "repository",
  "security",
];

/**
 * Tests, lab programs and benchmarks share code only through the kit. No file imports from the
 * lab, the benchmarks or a folder of tests unless it is in that same place.
 */
export function checkKit(tree: SourceTree): readonly Violation[] {
  return tree.files
    .filter(({ path }) => /\.(?:tsx?|mjs|js)$/.test(path))
    .flatMap((file) =>
      importsOf(file).flatMap(({ specifier, line }) => {
        if (!specifier.startsWith(".")) return [];
        const target = areaOf(new URL(specifier, `file:///${file.path}`).pathname.slice(1));
        if (target === undefined || target === KIT || target === areaOf(file.path)) return [];
        const problem = `${specifier}: only ${target} may import this; move shared code to ${KIT}`;
        return [{ path: file.path, line, problem }];
      }),
    );
}

/** "lab", "bench", a folder of tests, or "test" for a file directly in it. Otherwise undefined. */
function areaOf(path: string): string | undefined {
  const [top, folder = "", subject, ...rest] = path.split("/");
  if (top === "lab" || top === "bench") return top;
  if (top !== "test") return undefined;
  if (subject === undefined) return top;
  const hasSubjects = FOLDERS_OF_SUBJECTS.includes(folder) && rest.length > 0;
  return hasSubjects ? `test/${folder}/${subject}` : `test/${folder}`;
}
