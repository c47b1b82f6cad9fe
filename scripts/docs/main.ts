// `npm run docs [-- NAME...]`: rewrites the generated pages, or only the named ones.
import { spawnSync } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { API_FOLDER, GENERATORS, ROOT } from "./generators.ts";

/** Pages that are the file snapshot of a test, which has the data that they are made from. */
const SNAPSHOT_TESTS = {
  errors: "packages/client/src/error-codes.test.ts",
  limits: "test/limits/page.test.ts",
  metrics: "test/operations/metrics/metrics.test.ts",
};

const known = [...Object.keys(GENERATORS), ...Object.keys(SNAPSHOT_TESTS)];
const named = process.argv.slice(2);
if (named.some((name) => !known.includes(name))) {
  console.error(`usage: npm run docs [-- NAME...], where NAME is one of ${known.join(", ")}`);
  process.exit(2);
}
const isWanted = ([name]: readonly [string, unknown]): boolean =>
  named.length === 0 || named.includes(name);

for (const [name, generate] of Object.entries(GENERATORS).filter(isWanted)) {
  const pages = await generate();
  if (name === "api") await rm(join(ROOT, API_FOLDER), { recursive: true, force: true });
  for (const [path, text] of Object.entries(pages)) {
    await mkdir(dirname(join(ROOT, path)), { recursive: true });
    await writeFile(join(ROOT, path), text);
    console.log(`wrote ${path}`);
  }
}

const tests = Object.entries(SNAPSHOT_TESTS).filter(isWanted);
if (tests.length > 0) {
  // The test command builds first, which the broker that exports the metrics needs.
  const args = ["scripts/test.mjs", ...tests.map(([, path]) => path), "--update"];
  process.exitCode = spawnSync(process.execPath, args, { cwd: ROOT, stdio: "inherit" }).status ?? 1;
}
