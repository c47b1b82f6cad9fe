/**
 * The tidy rules are tested by planting one violation each in a small invented repository: a rule
 * that stays silent
 * here guards nothing.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { LINT } from "../../../scripts/run-program.mjs";
import { checkComments } from "./rules/comments-rule.ts";
import { checkCores } from "./rules/core-rule.ts";
import { checkDocuments } from "./rules/documents-rule.ts";
import { checkEffects } from "./rules/effects-rule.ts";
import { checkLayers } from "./rules/layers-rule.ts";
import { checkLinks } from "../../kit/repository/check-links.ts";
import { checkNames } from "./rules/names-rule.ts";
import { checkReach } from "./rules/reach-rule.ts";
import { checkRelease } from "./rules/release-rule.ts";
import { checkShape } from "./rules/shape-rule.ts";
import { checkWords } from "./rules/words-rule.ts";
import {
  blankComments,
  importsOf,
  type SourceTree,
  type Violation,
} from "../../kit/repository/source-tree.ts";

const layers = { base: [], log: ["base"] };

function manifest(name: string, dependencies: Record<string, string> = {}): string {
  return JSON.stringify({ name, private: true, dependencies });
}

function repository(changes: Record<string, string | undefined> = {}): SourceTree {
  const files: Record<string, string | undefined> = {
    "packages/base/package.json": manifest("@stratalog/base"),
    "packages/base/tsconfig.json": JSON.stringify({ references: [] }),
    "packages/base/src/index.ts": 'export { a } from "./a.ts";\n',
    "packages/base/src/a.ts": "export const a = 1;\n",
    "packages/log/package.json": manifest("@stratalog/log", { "@stratalog/base": "workspace:*" }),
    "packages/log/tsconfig.json": JSON.stringify({ references: [{ path: "../base" }] }),
    "packages/log/src/index.ts": 'import { a } from "@stratalog/base";\nexport const b = a;\n',
    "packages/log/src/core/pure.ts": "export const c = 1;\n",
    "packages/log/src/core/pure.test.ts": 'import "./pure.ts";\n',
    ...changes,
  };
  return {
    files: Object.entries(files).flatMap(([path, text]) =>
      text === undefined ? [] : [{ path, text }],
    ),
  };
}

const problems = (violations: readonly Violation[]): readonly string[] =>
  violations.map(({ path, problem }) => `${path}: ${problem}`);

describe("the release rule", () => {
  const check = (released: string, root: string): readonly string[] => {
    const dependencies = (version: string): string =>
      JSON.stringify({ dependencies: { "@grpc/grpc-js": version } });
    const changes = {
      "pnpm-workspace.yaml": 'catalog:\n  "@grpc/grpc-js": 1.14.7\n',
      "packages/sdk/package.json": dependencies(released),
      "package.json": dependencies(root),
    };
    return problems(checkRelease(repository(changes)));
  };

  it("is silent where the catalog, the package and the root have one version", () => {
    expect(check("1.14.7", "1.14.7")).toEqual([]);
  });

  it("finds a version that npm does not know, and a root that is behind", () => {
    expect(check("catalog:", "1.14.7")[0]).toContain("1.14.7 in the catalog");
    expect(check("1.14.7", "1.14.6")[0]).toBe(
      "package.json: @grpc/grpc-js must be 1.14.7, as in packages/sdk/package.json",
    );
  });
});

describe("the layers rule", () => {
  const check = (changes?: Record<string, string | undefined>): readonly string[] =>
    problems(checkLayers(repository(changes), layers));

  it("is silent about a tidy repository", () => {
    expect(check()).toEqual([]);
  });

  it("finds a package without a row, in a layer's folder too", () => {
    expect(check({ "packages/server/new/package.json": manifest("new") })[0]).toContain(
      "add a row",
    );
  });

  it("finds an import that points up, and a layer that another one runs through", () => {
    const rows = (table) => problems(checkLayers({ files: [] }, table)).join("\n");
    expect(rows({ "low/a": ["b"], "high/b": [] })).toContain("low/a -> b");
    expect(rows({ "low/a": [], "high/b": ["a"], "low/c": ["b"] })).toContain("low/c is apart");
    expect(rows({ "low/a": [], "low/c": ["a"], "high/b": ["c"] })).not.toContain("layers.json");
  });

  it("finds an undeclared and an extra dependency", () => {
    expect(check({ "packages/log/package.json": manifest("@stratalog/log") })[0]).toContain(
      "does not depend on",
    );
    const extra = manifest("@stratalog/base", { "@stratalog/log": "workspace:*" });
    expect(check({ "packages/base/package.json": extra })[0]).toContain("does not list");
  });

  it("finds a loose version, a wrong name, a missing manifest and a wrong reference", () => {
    const loose = manifest("@stratalog/base", { left: "^1.0.0" });
    expect(check({ "packages/base/package.json": loose })[0]).toContain("catalog");
    expect(check({ "packages/base/package.json": manifest("base") })[0]).toContain("name must be");
    expect(check({ "packages/base/package.json": undefined })[0]).toContain("missing");
    expect(check({ "packages/log/tsconfig.json": "{}" })[0]).toContain(
      "references must be ../base",
    );
  });

  it("finds imports against the arrows, by deep path and across folders", () => {
    const path = "packages/base/src/a.ts";
    expect(check({ [path]: 'import "@stratalog/log";\n' })[0]).toContain("may not import log");
    const deep = { "packages/log/src/index.ts": 'import "@stratalog/base/src/a.ts";\n' };
    expect(check(deep)[0]).toContain("by name");
    const reaching = { "packages/log/src/index.ts": 'import "../../base/src/a.ts";\n' };
    expect(check(reaching)[0]).toContain("reaches into another package");
  });

  it("finds a ring in the table itself", () => {
    const ring = { base: ["log"], log: ["base"] };
    expect(problems(checkLayers(repository(), ring))[0]).toContain("only name packages above it");
  });
});

describe("the core rule", () => {
  const check = (text: string): readonly string[] =>
    problems(
      checkCores(
        repository({ "packages/log/src/core/pure.ts": text }),
        new Set(["@stratalog/base"]),
      ),
    );

  it.each([
    ["const t = Date.now();", "Date"],
    ["const r = Math.random();", "Math.random"],
    ["export async function f() {}", "async"],
    ["let p: Promise<void>;", "Promise"],
    ["setTimeout(f, 1);", "setTimeout"],
    ["process.exit(1);", "process."],
    ['import { readFile } from "node:fs";', "may not import node:fs"],
    ['import "../io/file.ts";', "may not import ../io/file.ts"],
    ['import pino from "pino";', "may not import pino"],
  ])("finds %s", (text, expected) => {
    expect(check(`${text}\n`)[0]).toContain(expected);
  });

  it("allows comments, strings, cores, ports and workspace packages", () => {
    const text = [
      "// A Promise, a Date and Math.random() in a comment.",
      'const words = "await Promise";',
      'import { a } from "@stratalog/base";',
      'import { b } from "./b.ts";',
      'import type { C } from "../ports/c.ts";',
    ];
    expect(check(text.join("\n"))).toEqual([]);
  });
});

describe("the effects rule", () => {
  const check = (path: string, text: string): readonly string[] =>
    problems(checkEffects(repository({ [path]: text })));

  it.each([
    ["setTimeout(f, 1);", "Timers port"],
    ["const t = Date.now();", "Clock port"],
    ["const r = Math.random();", "Random port"],
    ['import fs from "node:fs/promises";', "FileSystem port"],
    ['import net from "node:net";', "PeerLink port"],
    ['import grpc from "@grpc/grpc-js";', "service port"],
    ['import { fork } from "node:child_process";', "start processes"],
    ["console.log(1);", "Logger port"],
  ])("finds %s", (text, expected) => {
    expect(check("packages/log/src/io/x.ts", `${text}\n`)[0]).toContain(expected);
  });

  it("lets the adapters through", () => {
    expect(
      check("packages/formats/base/src/node/machine-timers.ts", "setTimeout(f, 1);\n"),
    ).toEqual([]);
  });
});

describe("the other rules", () => {
  it("bound the length of files and lines and ask for telling names", () => {
    const check = (path: string, text: string): readonly string[] =>
      problems(checkShape(repository({ [path]: text })));
    expect(check("packages/log/src/long.ts", "x;\n".repeat(801))[0]).toContain("801 lines");
    expect(check("packages/log/src/long.ts", "x;\n".repeat(800))).toEqual([]);
    const long = repository({ "packages/log/src/long.ts": "x;\n".repeat(801) });
    expect(checkShape(long, { "packages/log/src/long.ts": "one table" })).toEqual([]);
    expect(check("packages/log/src/wide.ts", `${"x".repeat(101)}\n`)[0]).toContain("wider");
    expect(check("packages/log/src/BadName.ts", "x;\n")[0]).toContain("kebab-case");
    expect(check("packages/log/src/log-utils.ts", "x;\n")[0]).toContain("says nothing");
  });

  it("find unfinished words, lonely tests and paths of one machine", () => {
    const check = (text: string): readonly string[] =>
      problems(checkWords(repository({ "packages/log/src/words.ts": text })));
    expect(check(`// TO${"DO"} later`)).toHaveLength(1);
    expect(check(`it.on${"ly"}("x", f);`)).toHaveLength(1);
    expect(check(`const p = "/wo${"rk"}/main";`)).toHaveLength(1);
    expect(check("const method = 1;")).toEqual([]);
  });

  it("find dead files and test support that leaks into the product", () => {
    const check = (changes: Record<string, string>): readonly string[] =>
      problems(checkReach(repository(changes)));
    expect(check({})).toEqual([]);
    expect(check({ "packages/log/src/dead.ts": "x;\n" })[0]).toContain("no file imports");
    expect(check({ "packages/base/src/a.ts": 'import "@stratalog/log/testing";\n' })[0]).toContain(
      "for tests",
    );
  });

  it("find a missing README, two titles, a loose version and a dependency without a reason", () => {
    const good = {
      "packages/base/README.md": "# base\n",
      "packages/log/README.md": "# log\n",
      "decisions/dependencies.md": "# A\n\n`level`\n",
      "pnpm-workspace.yaml": "packages:\n\ncatalog:\n  level: 10.0.0\n",
    };
    const check = (changes: Record<string, string | undefined>): readonly string[] =>
      problems(checkDocuments(repository({ ...good, ...changes }), ["base", "log"]));
    expect(check({})).toEqual([]);
    expect(check({ "packages/log/README.md": undefined })[0]).toContain("missing");
    expect(check({ "packages/log/README.md": "# a\n\n# b\n" })[0]).toContain("2 titles");
    expect(check({ "pnpm-workspace.yaml": "\ncatalog:\n  level: ^10.0.0\n" })[0]).toContain(
      "exact",
    );
    expect(check({ "decisions/dependencies.md": "# A\n" })[0]).toContain("no reason");
  });

  it("find a layer without a README, once for all of its packages", () => {
    const withoutLayer = {
      "packages/log/partition/README.md": "# partition\n",
      "packages/log/log-store/README.md": "# log-store\n",
      "pnpm-workspace.yaml": "",
    };
    const missing = (files: Record<string, string>): readonly string[] =>
      checkDocuments(repository(files), ["log/partition", "log/log-store"]).map(({ path }) => path);
    expect(missing(withoutLayer)).toEqual(["packages/log/README.md"]);
    expect(missing({ ...withoutLayer, "packages/log/README.md": "# log\n" })).toEqual([]);
  });
});

describe("the rule of links", () => {
  const check = (text: string): readonly string[] => {
    const other = "# B\n\n## `kill -9`, twice\n\n## B\n\n```\n# code\n```\n";
    const tree = repository({ "docs/a.md": `# A\n\n${text}\n`, "b.md": other });
    return checkLinks(tree, (path) => path === "packages").map(({ problem }) => problem);
  };

  it("accepts files, folders and headings, and ignores code and other sites", () => {
    expect(check("[x](../b.md#kill--9-twice) [x](../b.md#b-1) [x](#a) [x](../packages)")).toEqual(
      [],
    );
    expect(check("`[x](gone)` [x](https://example.com/gone)\n```\n[x](gone)\n```")).toEqual([]);
  });

  it("finds a missing file and a missing heading", () => {
    expect(check("[`x`](b.md) [x](../b.md#code) [x](#b)")).toEqual([
      "b.md: no such file",
      "../b.md#code: no such heading",
      "#b: no such heading",
    ]);
  });
});

describe("reading source", () => {
  it("blanks comments and strings but keeps lines", () => {
    const text = 'a; // b\n"c\\"d" /* e\nf */ g';
    const blanked = blankComments(text);
    expect(blanked.length).toBe(text.length);
    expect(blanked.replace(/ +/g, " ")).toBe('a; \n" " \n g');
    expect(blankComments("const quote = /[\"']/; Date")).toContain("Date");
  });

  it("finds imports of every form with their lines", () => {
    const text =
      'import a from "a";\nimport type { B } from "./b.ts";\nexport * from "c";\nimport "d";\nawait import("e");\n';
    const found = importsOf({ path: "x.ts", text });
    expect(found.map(({ specifier, line }) => [specifier, line])).toEqual([
      ["a", 1],
      ["./b.ts", 2],
      ["c", 3],
      ["d", 4],
      ["e", 5],
    ]);
  });
});

describe("the comments rule", () => {
  const check = (text: string): readonly string[] =>
    problems(checkComments(repository({ "packages/log/src/a.ts": text })));

  it("finds words that hide who does what, in comments alone", () => {
    expect(check("/** Nobody is waiting. */\nexport const a = 1;\n")[0]).toContain('"Nobody"');
    expect(check("// The caller is told.\n")[0]).toContain('"told"');
    expect(check('const nobody = "told";\n/** The caller waits. */\n')).toEqual([]);
  });
});

describe("the names rule", () => {
  it("finds a name that two packages export, except where there is a reason", () => {
    const tree = repository({
      "packages/base/src/b.ts": "export interface Frame {}\n",
      "packages/log/src/b.ts": "export interface Frame {}\n",
    });
    expect(problems(checkNames(tree, {}))).toEqual([
      "packages/log/src/b.ts: Frame is exported by packages/base too: import it, or name what differs",
    ]);
    expect(checkNames(tree, { Frame: "a reason" })).toEqual([]);
  });
});

describe("the search for unused exports", () => {
  const root = fileURLToPath(new URL("../../..", import.meta.url));
  const search = (folder: string): ReturnType<typeof spawnSync> =>
    spawnSync(
      process.execPath,
      [join(root, "scripts/node_modules/knip/bin/knip.js"), "--production", "--no-progress"],
      { cwd: folder, encoding: "utf8" },
    );

  it("finds none here", () => {
    const { status, stdout } = search(root);
    expect([status, status === 0 ? "" : stdout]).toEqual([0, ""]);
  });

  it("finds an export that only a test uses", () => {
    const folder = mkdtempSync(join(tmpdir(), "stratalog-unused-"));
    try {
      const files = {
        "package.json": JSON.stringify({ name: "a", type: "module" }),
        "knip.json": JSON.stringify({ entry: ["index.ts!"], project: ["*.ts!", "!*.test.ts!"] }),
        "index.ts": 'import { used } from "./a.ts";\nused();\n',
        "a.ts": "export function used() {}\nexport function tested() {}\n",
        "a.test.ts": 'import { tested } from "./a.ts";\ntested();\n',
      };
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      const { status, stdout } = search(folder);
      expect(status).toBe(1);
      expect(stdout).toContain("tested");
      expect(stdout).not.toContain("used  ");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});

describe("the linter", () => {
  it("refuses a function of more than 70 lines", () => {
    const folder = mkdtempSync(join(tmpdir(), "stratalog-tidy-"));
    const root = fileURLToPath(new URL("../../..", import.meta.url));
    try {
      const body = "  x();\n".repeat(71);
      writeFileSync(
        join(folder, "long.ts"),
        `declare function x(): void;\nexport function long(): void {\n${body}}\n`,
      );
      const run = (): string =>
        execFileSync(process.execPath, [LINT.args[0], "-c", join(root, ".oxlintrc.json"), folder], {
          encoding: "utf8",
          stdio: ["ignore", "pipe", "pipe"],
        });
      expect(run).toThrow();
      writeFileSync(join(folder, "long.ts"), "export const short = 1;\n");
      expect(run()).toContain("0 errors");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
