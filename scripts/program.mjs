// Runs a program of `lab/` or `bench/` by its name; without one, `lab` lists what there is and `bench` runs the canonical workload.
import { spawn } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const [folder, ...words] = process.argv.slice(2);

/** Programs by name: `lab/NAME/main.ts` and `bench/NAME.ts`. */
function programs() {
  const entries = readdirSync(join(root, folder), { withFileTypes: true });
  const paths = entries.map((entry) =>
    entry.isDirectory()
      ? [entry.name, join(entry.name, "main.ts")]
      : [entry.name.slice(0, -3), entry.name],
  );
  const files = paths.map(([name, path]) => [name, join(root, folder, path)]);
  return new Map(
    files.filter(
      ([, path]) => path.endsWith(".ts") && existsSync(path) && aboutOf(path) !== undefined,
    ),
  );
}

/** The first sentence of the comment that a program begins with; undefined for other files. */
function aboutOf(path) {
  const source = readFileSync(path, "utf8");
  const comment = /^\/\*\*\n([\s\S]*?)\n \*\/$/m.exec(source)?.[1];
  if (comment === undefined || !source.includes("= toolOptions(")) return undefined;
  return comment
    .replaceAll(/\n? \* ?/g, " ")
    .trim()
    .split(/[.:](?:\s|$)/)[0];
}

/** How long a program runs by default, if it has an option for that. */
function timeOf(path) {
  const options = /\{[^}]*\bminutes: (\d+)\b/.exec(readFileSync(path, "utf8"));
  return options === null ? "" : `${options[1]} min`;
}

/** The lab's programs under their subjects, each with its time where that is known. */
function labLines(known, width) {
  const subjects = JSON.parse(readFileSync(join(root, "lab", "subjects.json"), "utf8"));
  const listed = Object.values(subjects).flat();
  const others = [...known.keys()].filter((name) => !listed.includes(name));
  const sections = Object.entries({ ...subjects, Other: others }).flatMap(([subject, names]) => {
    const lines = names
      .filter((name) => known.has(name))
      .map((name) => {
        const path = known.get(name);
        return `  ${name.padEnd(width)}  ${timeOf(path).padStart(6)}  ${aboutOf(path)}`;
      });
    return lines.length === 0 ? [] : ["", subject, ...lines];
  });
  const note = "A time is the default of --minutes. The others run until their work is done.";
  return [...sections, "", note];
}

function list(known) {
  const width = Math.max(...[...known.keys()].map((name) => name.length));
  const lines =
    folder === "lab"
      ? labLines(known, width)
      : [...known].map(([name, path]) => `  ${name.padEnd(width)}  ${aboutOf(path)}`);
  return `npm run ${folder} -- NAME [options]; --help after a name tells more\n${lines.join("\n")}\n`;
}

const known = programs();
const hasName = words[0] !== undefined && !words[0].startsWith("-");
const name = hasName ? words[0] : folder === "bench" ? "canonical" : undefined;
const path = known.get(name);
if (path === undefined) {
  const isAsked = name === undefined;
  (isAsked ? process.stdout : process.stderr).write(
    `${isAsked ? "" : `${folder}: there is no "${name}"\n`}${list(known)}`,
  );
  process.exit(isAsked ? 0 : 2);
}

// Benchmarks measure the built code; the lab runs from source.
const flags =
  folder === "lab"
    ? ["-C", "@stratalog/source"]
    : [`--import=${import.meta.resolve("../bench/stop-at-server-death.ts")}`];
// A benchmark that stops early would leave gigabytes behind. The lab keeps the files of a failure.
const scratch = folder === "bench" ? mkdtempSync(join(tmpdir(), "stratalog-bench-")) : undefined;
// PostgreSQL refuses to run as root, so another user may need to enter the folder.
if (scratch !== undefined) chmodSync(scratch, 0o711);
const env = { UV_THREADPOOL_SIZE: "16", ...process.env, ...(scratch && { TMPDIR: scratch }) };
const child = spawn(process.execPath, [...flags, path, ...words.slice(hasName ? 1 : 0)], {
  cwd: root,
  stdio: "inherit",
  env,
});
// The program gets the terminal's signals itself; this process waits for its end.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
child.on("close", (code, signal) => {
  if (scratch !== undefined) rmSync(scratch, { recursive: true, force: true, maxRetries: 10 });
  process.exitCode = code ?? (signal === "SIGINT" ? 130 : 143);
});
