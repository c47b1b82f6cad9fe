// Every command that the pages tell their readers to run names a script, file or command that
// exists. A command that no rule below knows fails.
import { existsSync, readFileSync } from "node:fs";
import { readFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { loadBrokerConfig, readConfigFile } from "@stratalog/broker";
import { JOB_HEADERS } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { readSourceTree } from "../../kit/repository/source-tree.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import {
  blocksOf,
  isCommand,
  OPERATIONS_PAGES,
  toldCommands,
  type ToldCommand,
} from "../../kit/repository/told-commands.ts";
import { TUTORIAL } from "./tutorial-steps.ts";

const told = toldCommands();
const manifest: unknown = JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8"));
// The file is ours.
const { scripts } = manifest as { readonly scripts: Readonly<Record<string, string>> };

/** Commands that this test cannot check by name: those of other programs, and pipes into ours. */
const FOREIGN =
  /^(?:npm (?:install|publish)|npx wrangler|pnpm add|docker (?:compose|build|push|run|stop)|git show|helm|kubectl|kafka-[\w-]+|kcat|grpcurl|curl|openssl|python|go|protoc|echo|printf|cd|mkdir|rm|cp|grep|diff|ssh|alias|(?:\.|\.\.\/[\w-]+)\/cluster\.sh) /;

/** What is wrong with a command, or undefined. */
function problemOf({ page, command, where }: ToldCommand): string | undefined {
  // These run in the reader's own project, as own-project.test.ts runs them.
  if (page === TUTORIAL && where === "block") return undefined;
  // The reader writes this file from the page's blocks.
  if (page === "docs/recipes/sql-read-model.md" && command.endsWith(" totals.mts"))
    return undefined;
  // These call the example service, and order-service.test.ts runs them in containers.
  if (page === "examples/orders/README.md" && where === "block") return undefined;
  if (where === "block" && !isCommand(command)) return "does not begin as a command does";
  if (FOREIGN.test(command)) return undefined;
  const words = command.replace(/^(?:[A-Z_]+=\S+ )+/, "").split(" ");
  const [program = "", ...rest] = words;
  if (program === "npm") return problemOfScript(rest);
  if (program === "node") return missing(rest[rest[0] === "-C" ? 2 : 0]);
  if (program === "strata") return undefined;
  if (program !== "npx") return "an unknown program";
  if (rest[0] === "vitest") return missing(rest[2]);
  return rest[0] === "stratalog" ? undefined : "an unknown program";
}

function missing(path: string | undefined): string | undefined {
  return path !== undefined && existsSync(join(repositoryRoot, path)) ? undefined : "no such file";
}

/** A script of package.json: its program is there and knows the flags. */
function problemOfScript(words: readonly string[]): string | undefined {
  const name = words[0] === "run" ? (words[1] ?? "") : (words[0] ?? "");
  const script = scripts[name];
  if (script === undefined) return `no script "${name}"`;
  const program = programOf(name, words) ?? /[\w/.-]+\.(?:ts|mjs|js)\b/.exec(script)?.[0];
  if (program === undefined) return undefined;
  const source = program.replace(/\.js$/, ".ts");
  const path = existsSync(join(repositoryRoot, source)) ? source : program;
  if (missing(path) !== undefined) return `${path} is missing`;
  const code = readSourceTree(join(repositoryRoot, dirname(path)))
    .files.map(({ text }) => text)
    .join("\n");
  const flags = words.join(" ").match(/--[a-z][a-z-]+/g) ?? [];
  const unknown = flags.filter((flag) => !knowsFlag(code, flag.slice(2)));
  return unknown.length === 0 ? undefined : `${path} does not know ${unknown.join()}`;
}

/** The source behind `npm start`, `npm run lab -- NAME` or `npm run bench -- NAME`. */
function programOf(script: string, words: readonly string[]): string | undefined {
  if (script === "start") return "packages/cli/src/main.ts";
  const name = words[words.indexOf("--") + 1] ?? "";
  if (script === "bench" && name.startsWith("-")) return "bench/canonical.ts";
  if (!words.includes("--") || name.startsWith("-") || name === "NAME") return undefined;
  if (script === "lab") return `lab/${name}/main.ts`;
  if (script !== "bench") return undefined;
  return missing(`bench/${name}.ts`) === undefined ? `bench/${name}.ts` : `bench/${name}/main.ts`;
}

/** As an option of util.parseArgs, or as text. */
function knowsFlag(code: string, name: string): boolean {
  const camel = name.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
  return [`--${name}`, `"${name}"`, `${name}:`, `${camel}:`].some((text) => code.includes(text));
}

describe("the commands that the pages tell", () => {
  it("are many, on many pages", () => {
    expect(told.length).toBeGreaterThan(60);
    expect(new Set(told.map(({ page }) => page)).size).toBeGreaterThan(15);
  });

  it("name what is there", () => {
    const problems = told.flatMap((one) => {
      const problem = problemOf(one);
      return problem === undefined ? [] : [`${one.page}: ${one.command}: ${problem}`];
    });
    expect(problems).toEqual([]);
  });

  it("name commands of strata that there are", async () => {
    const paths = told
      .flatMap(
        ({ command }) =>
          /^(?:.*npx stratalog|(?:.*\| )?strata) ((?:[a-z][a-z-]* ?){1,2})/.exec(command)?.[1] ??
          [],
      )
      .map((path) => path.trim().split(" "))
      .map(([first = "", second]) => (hasParts(first) && second ? [first, second] : [first]));
    const distinct = new Set(paths.map((path) => path.join(" ")));
    expect(distinct.size).toBeGreaterThan(10);
    for (const path of distinct) {
      const { stdout } = await runStrata(`${path} --help`, {});
      expect(stdout.replace("group|groups", "group")).toContain(`Usage: strata ${path}`);
    }
  });
});

/** Commands that have commands below them. */
function hasParts(name: string): boolean {
  return /^(?:topic|group|queue|dlq|cluster|bench|log|init|profile|access|user|token|quota)$/.test(
    name,
  );
}

describe("the guide to operations", () => {
  const others = ["production", "monitoring", "securing", "authentication", "tiered-storage"];
  const pages = [
    ...OPERATIONS_PAGES,
    ...others.map((name) => `docs/operations/${name}.md`),
    "docs/reference/earlier-releases.md",
  ].map((page) => readFileSync(join(repositoryRoot, page), "utf8"));
  const guide = pages.join("\n");

  it("names only metrics that a broker exports", async () => {
    // METRICS.md is held to the exported names by test/operations/metrics.
    const path = join(repositoryRoot, "packages/broker/METRICS.md");
    const exported = new Set((await readFile(path, "utf8")).match(/stratalog_\w+/g));
    const named = guide.match(/stratalog_\w+/g) ?? [];
    expect(named.length).toBeGreaterThan(8);
    expect(named.filter((name) => !exported.has(name))).toEqual([]);
  });

  it("names settings that there are", async () => {
    const path = join(repositoryRoot, "docs/reference/settings.md");
    const rows = (await readFile(path, "utf8")).matchAll(/^\| `([a-z.]+)`/gm);
    const known = new Set([...rows].map(([, name]) => name));
    const named = [...guide.matchAll(/`([a-z]+(?:\.[a-z]+)+)`/g)]
      .map(([, name = ""]) => name)
      .filter((name) => !/\.(?:md|json|yaml|ts|crt|token|sh)$/.test(name))
      .filter((name) => !["ca.key", "tls.key", "ops.password", "stratalog.erase"].includes(name))
      .filter((name) => !JOB_HEADERS.has(name))
      .filter(
        (name) => !["consumer.run", "queue.get", "job.progress", "job.release"].includes(name),
      );
    expect(named.length).toBeGreaterThan(3);
    expect(named.filter((name) => !known.has(name))).toEqual([]);
  });

  it("shows a configuration that a broker takes", async () => {
    const [block] = blocksOf(guide).filter(({ language }) => language === "yaml");
    const directory = await mkdtemp(join(tmpdir(), "stratalog-guide-"));
    const path = join(directory, "broker.yaml");
    await writeFile(path, block?.code ?? "");
    const config = loadBrokerConfig({ file: await readConfigFile(path) });
    await rm(directory, { recursive: true });
    expect(config.seeds).toHaveLength(3);
  });
});
