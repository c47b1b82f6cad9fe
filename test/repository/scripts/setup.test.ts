// scripts/setup.mjs in a tiny clone, whose package manager and compiler are small scripts.
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../../../scripts/tools.mjs";

/** Like the real tools, these trust what an earlier run has left. FAULT names a step that goes wrong. */
const step = (name, output, rest = "") => `
  const fs = require("node:fs");
  const write = (path, text) => {
    fs.mkdirSync(require("node:path").dirname(path), { recursive: true });
    if (!fs.existsSync(path)) fs.writeFileSync(path, text);
  };
  fs.appendFileSync("steps", "${name} ");
  const [step, fault] = process.env.FAULT.split(" ");
  write("${output}", step === "${name}" ? "half" : "whole");
  if (step === "${name}") {
    const { pid } = JSON.parse(fs.readFileSync("node_modules/.stratalog-setup.json", "utf8"));
    if (fault === "killed") process.kill(pid, "SIGKILL");
    process.exit(1);
  }
  ${rest}`;
const INSTALLED = "scripts/node_modules/typescript/package.json";
const COMPILED = "packages/cli/dist/main.js";
const BUNDLER = step(
  "bundle",
  "packages/cli/lib/strata/main.js",
  'for (const name of ["client", "testing"]) write(`packages/${name}/lib/index.cjs`, "");',
);
const NPX = step(
  "install",
  INSTALLED,
  `write("node_modules/.modules.yaml", "");
  write("registry", String(process.env.pnpm_config_registry));
  write("node_modules/typescript/bin/tsc", "throw new Error('the hoisted compiler ran')");
  write("scripts/node_modules/typescript/bin/package.json", "{}");
  write("scripts/node_modules/typescript/bin/tsc", ${JSON.stringify(step("compile", COMPILED))});
  write("scripts/node_modules/rolldown/bin/cli.cjs", ${JSON.stringify(BUNDLER)});
  write("scripts/node_modules/rolldown/bin/cli.mjs", "import './cli.cjs';");`,
);

function freshClone() {
  const folder = mkdtempSync(join(tmpdir(), "stratalog set-up é"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const read = (path) => readFileSync(join(folder, path), "utf8");
  const write = (path, text) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o755 });
  };
  write("packages/cli/package.json", "{}");
  write("packages/cli/src/main.ts", "");
  write("scripts/package.json", '{ "devDependencies": { "typescript": "catalog:" } }');
  write("bin/npx", `#!/usr/bin/env node\n${NPX}`);
  write("bin/npx.cmd", '@node "%~dp0npx"');
  for (const name of ["setup.mjs", "packages.mjs", "tools.mjs"]) {
    cpSync(join(root, "scripts", name), join(folder, "scripts", name));
  }
  const setUp = (FAULT = "", variables = {}) => {
    write("steps", "");
    const PATH = join(folder, "bin") + delimiter + process.env.PATH;
    const env = { ...process.env, FAULT, PATH, ...variables };
    const { status } = spawnSync(process.execPath, ["scripts/setup.mjs"], { cwd: folder, env });
    return `${read("steps")}${status === 0 ? "ok" : "failed"}`;
  };
  return { folder, read, write, setUp };
}

it("builds with the declared compiler whichever is hoisted, and does nothing the second time", () => {
  const { setUp } = freshClone();
  expect(setUp()).toBe("install compile bundle ok");
  expect(setUp()).toBe("ok");
});

it("installs from the registry that npm's variable names", () => {
  const { read, setUp } = freshClone();
  setUp("", { npm_config_registry: "http://127.0.0.1:1/" });
  expect(read("registry")).toBe("http://127.0.0.1:1/");
});

it.for([
  ["install killed", "install compile bundle ok"],
  ["install fails", "install compile bundle ok"],
  ["compile killed", "compile bundle ok"],
  ["compile fails", "install compile bundle ok"],
])("repairs a first run that ended with: %s", ([fault, steps]) => {
  const { setUp, read } = freshClone();
  expect(setUp(fault)).toMatch(/failed$/);
  expect(setUp()).toBe(steps);
  expect([read(INSTALLED), read(COMPILED)]).toEqual(["whole", "whole"]);
});

it("installs again after a package's dependencies were deleted", () => {
  const { setUp, folder } = freshClone();
  setUp();
  rmSync(join(folder, "scripts/node_modules"), { recursive: true });
  expect(setUp()).toBe("install compile bundle ok");
});

it.for([
  ["is kept", "package.json", true],
  ["is removed if a package has moved", "README.md", false],
])("when a manifest changes, the installation %s", ([, linkedFile, isKept]) => {
  const { setUp, folder, write } = freshClone();
  setUp();
  write(`node_modules/@stratalog/cli/${linkedFile}`, "{}");
  write("packages/cli/package.json", '{ "private": true }');
  expect(setUp()).toBe("install compile bundle ok");
  expect(existsSync(join(folder, "node_modules/@stratalog"))).toBe(isKept);
});

it("keeps the installation and the build when an edit does not compile", () => {
  const { setUp, read, write } = freshClone();
  setUp();
  write("packages/cli/src/main.ts", "an edit");
  write(COMPILED, "earlier output");
  expect(setUp("compile fails")).toBe("compile failed");
  expect(setUp("compile fails")).toBe("compile failed");
  expect(setUp()).toBe("compile bundle ok");
  expect(read(COMPILED)).toBe("earlier output");
});
