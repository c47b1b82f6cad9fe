// `npm run release`: sets the version, packs, and checks the archives.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { packArchives } from "./packaging/pack-archives.mjs";
import { isVersion, mayHoldVersion, withVersion } from "./packaging/version-places.mjs";
import { root } from "./tools.mjs";

const HELP = `npm run release -- VERSION

Prepares the packages of a version, such as 1.2.0 or 1.2.0-rc.1:

  1. Writes the version into the manifests, the Helm chart, the command line and the manual.
  2. Builds the packages, and packs them into archives/.
  3. Checks each archive with publint and @arethetypeswrong/cli, and for broken links.

It commits, tags and publishes nothing, and you can run it again with the same version.
"Releases" in CONTRIBUTING.md lists the other steps of a release.
`;

const say = (line) => process.stdout.write(`${line}\n`);
const read = (path) => readFileSync(join(root, path), "utf8");

function fail(message, code = 1) {
  process.stderr.write(`release: ${message}\n`);
  process.exit(code);
}

function versionOf(words) {
  const refuse = (why) => fail(`${why} See \`npm run release -- --help\`.`, 2);
  const option = words.find((word) => word.startsWith("-"));
  if (option !== undefined) refuse(`There is no option "${option}".`);
  // npm keeps an option that stands before the "--", and passes it on in the environment.
  if (process.env.npm_config_dry_run === "true") refuse('There is no option "--dry-run".');
  if (words.length !== 1) refuse("Give exactly one version.");
  const [version] = words;
  if (!isVersion(version)) refuse(`"${version}" is not a version such as 1.2.0 or 1.2.0-rc.1.`);
  const last = JSON.parse(read("scripts/releases.json")).at(-1).version;
  if (version.split("-")[0].localeCompare(last, "en", { numeric: true }) <= 0) {
    refuse(`The version must be higher than ${last}, which is already released.`);
  }
  return version;
}

function setVersion(version) {
  const { status, stdout } = spawnSync("git", ["ls-files", "-z"], { cwd: root, encoding: "utf8" });
  if (status !== 0 || stdout === "") fail("This command needs git and a clone of the repository.");
  const outdated = stdout
    .split("\0")
    .filter((path) => mayHoldVersion(path) && existsSync(join(root, path)))
    .map((path) => ({ path, text: read(path) }))
    .filter((file) => withVersion(file, version) !== file.text);
  for (const file of outdated) writeFileSync(join(root, file.path), withVersion(file, version));
  say(`The version is ${version}. Files changed: ${outdated.length}.`);
}

function runStep(name, args) {
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: "inherit" });
  if (status !== 0) fail(`${name} failed. Fix the cause, and run the same command again.`);
}

const words = process.argv.slice(2);
if (words.includes("--help") || words.includes("-h")) {
  process.stdout.write(HELP);
} else {
  setVersion(versionOf(words));
  runStep("The build", ["scripts/setup.mjs"]);
  const archives = packArchives(join(root, "archives"));
  runStep("A check of the archives", ["scripts/packaging/check-archives.ts", ...archives]);
  say("The packages in archives/ are ready. Nothing was published.");
}
