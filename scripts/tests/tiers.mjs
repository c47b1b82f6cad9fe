// Which test files there are, and which command runs each.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path/posix";
import { root } from "../tools.mjs";

const TEST_FOLDERS = ["packages", "bench", "test", "lab", "examples"];
const NOT_SOURCE = new Set(["node_modules", "dist", "lib", "target"]);
const QUICK_FOLDERS = ["packages/", "bench/", "test/tidy/", "test/smoke/"];

/**
 * The tier of a test file: "quick" for `npm test`, "system" for `npm run test:system`.
 * @param {string} path relative to the repository
 */
export function tierOf(path) {
  const isInQuickFolder = QUICK_FOLDERS.some((folder) => path.startsWith(folder));
  return isInQuickFolder && !path.endsWith(".slow.test.ts") ? "quick" : "system";
}

/**
 * Every test file, relative to the repository.
 * @returns {string[]}
 */
export function testFiles(folders = TEST_FOLDERS) {
  return folders.flatMap((folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return NOT_SOURCE.has(entry.name) ? [] : testFiles([path]);
      return path.endsWith(".test.ts") ? [path] : [];
    }),
  );
}

/**
 * The system tests that run more when STRATALOG_REQUIRE names a need: those that ask for it
 * themselves, or in a file that they import.
 * @param {string} need
 */
export function filesThatNeed(need) {
  const asks = (text) => text.includes(`isRequired("${need}")`) || text.includes(`need: "${need}"`);
  const reaches = (path, seen) => {
    if (seen.has(path) || !existsSync(join(root, path))) return false;
    seen.add(path);
    const text = readFileSync(join(root, path), "utf8");
    const imported = [...text.matchAll(/ from "(\.[^"]+\.ts)";/g)].map(([, name]) => name);
    return asks(text) || imported.some((name) => reaches(join(dirname(path), name), seen));
  };
  return testFiles(["test", "lab", "examples"]).filter((path) => reaches(path, new Set()));
}
