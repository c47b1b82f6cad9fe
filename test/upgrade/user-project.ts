import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { repositoryRoot } from "../kit/skips.ts";
import { type Finished, RunningProgram } from "../kit/strata/strata-process.ts";

/** The project's dependencies, each with its folder in this repository. */
const DEPENDENCIES: Readonly<Record<string, string>> = {
  "@stratalog/client": "packages/client",
  "@stratalog/testing": "packages/testing",
  "@types/node": "node_modules/@types/node",
  vitest: "node_modules/vitest",
  arktype: "test/node_modules/arktype",
  valibot: "test/node_modules/valibot",
  zod: "test/node_modules/zod",
};

/** The libraries of the manual and the examples. A user keeps the versions that the release named. */
const LIBRARIES = [
  "@electric-sql",
  "@nestjs",
  "@opentelemetry",
  "@types/express",
  "@types/pg",
  "drizzle-orm",
  "express",
  "kysely",
  "node-sqlite3-wasm",
  "pg",
  "reflect-metadata",
  "standardwebhooks",
];

/** A program that prints nothing for this long hangs. One that is only slow goes on printing. */
const SILENCE_MS_MAX = DEADLINES.testMs;

const COMPILER_OPTIONS = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  skipLibCheck: true,
  module: "nodenext",
  target: "es2026",
  lib: ["es2026", "esnext.disposable"],
  types: ["node"],
  rewriteRelativeImportExtensions: true,
};

/** A temporary project that depends on this build's packages as they are shipped, in `lib`. */
export class UserProject implements AsyncDisposable {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** `release` is the folder of a release's build. */
  static async create(release: string): Promise<UserProject> {
    const project = new UserProject(await mkdtemp(join(tmpdir(), "stratalog-user-")));
    await project.write("package.json", '{ "type": "module" }');
    const sources = [
      ...Object.entries(DEPENDENCIES).map(([name, path]) => [name, join(repositoryRoot, path)]),
      ...LIBRARIES.map((name) => [name, join(release, "examples/node_modules", name)]),
    ];
    for (const [name, source] of sources) {
      const link = join(project.folder, "node_modules", name);
      await mkdir(dirname(link), { recursive: true });
      await symlink(source, link, "junction");
    }
    return project;
  }

  async write(path: string, text: string): Promise<void> {
    const file = join(this.folder, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
  }

  /** Compiles all TypeScript files into `out`. Returns the errors, one string for each. */
  async compile(options: object = {}): Promise<readonly string[]> {
    const compilerOptions = { ...COMPILER_OPTIONS, rootDir: ".", outDir: "out", ...options };
    await this.write("tsconfig.json", JSON.stringify({ compilerOptions }));
    const tsc = join(repositoryRoot, "scripts/node_modules/typescript/bin/tsc");
    const { code, stdout, stderr } = await this.run(tsc, "--pretty", "false");
    // The further lines of an error are indented.
    return code === 0 ? [] : `${stdout}${stderr}`.trim().split(/\n(?=\S)/);
  }

  /** Runs Node in the project. A program that hangs is killed, and its `code` is null. */
  async run(...args: readonly string[]): Promise<Finished> {
    const program = new RunningProgram(process.execPath, args, {
      cwd: this.folder,
      env: { NO_COLOR: "1" },
    });
    const timer = setTimeout(() => {
      program.stderr += `\nKilled: the program printed nothing for ${SILENCE_MS_MAX / 1000} s.\n`;
      program.child.kill("SIGKILL");
    }, SILENCE_MS_MAX);
    program.child.stdout?.on("data", () => timer.refresh());
    return await program.finished.finally(() => clearTimeout(timer));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
  }
}
