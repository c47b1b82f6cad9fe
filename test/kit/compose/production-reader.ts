import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, type Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import { AcknowledgedLoad } from "../loads/acknowledged-load.ts";
import { blocksOf, codeOf, textOf } from "../repository/told-commands.ts";
import { repositoryRoot } from "../skips.ts";
import { type Finished, RunningProgram } from "../strata/strata-process.ts";
import { STRATA } from "../strata/strata-program.ts";

const PAGE = "docs/operations/production.md";

/** The blocks of commands under a heading of the page. */
export function blocksUnder(heading: string, page = PAGE): readonly string[] {
  const section = textOf(page)
    .split(/^#+ /m)
    .find((each) => each.startsWith(`${heading}\n`));
  const blocks = blocksOf(section ?? "").filter(({ language }) => language === "console");
  expect(blocks, heading).not.toEqual([]);
  return blocks.map(({ code }) => code);
}

/** Someone who follows "Going to production", with a name, an image and addresses of their own. */
export class ProductionReader {
  readonly home = mkdtempSync(join(tmpdir(), "stratalog-production-"));
  readonly name: string;
  readonly directory: string;
  /** Shell lines that come before every command. */
  prelude = `strata() { "${process.execPath}" "${STRATA}" "$@"; }`;
  readonly #image: string;
  readonly #replacements: readonly (readonly [RegExp, string])[];

  constructor(name: string, image: string, replacements: readonly (readonly [RegExp, string])[]) {
    this.name = name;
    this.directory = join(this.home, name);
    this.#image = image;
    this.#replacements = replacements;
  }

  text(path: string): string {
    return readFileSync(join(this.directory, path), "utf8");
  }

  edit(path: string, change: (text: string) => string): void {
    writeFileSync(join(this.directory, path), change(this.text(path)));
  }

  attempt(commands: string, cwd = this.directory): Promise<Finished> {
    const script = this.#localize(`${this.prelude}\n${commands}`);
    const env = { HOME: this.home, XDG_CONFIG_HOME: "", DOCKER_CONFIG: dockerConfig() };
    const shell = new RunningProgram("sh", ["-ec", script], { cwd, env });
    shell.child.stdin?.end();
    return shell.finished;
  }

  /** Runs commands that must succeed, and resolves to their output. */
  async run(commands: string, cwd = this.directory): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(commands, cwd);
    expect(code, `${commands}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** Runs the page's application, and resolves to its output. */
  runApplication(): Promise<string> {
    symlinkSync(join(repositoryRoot, "node_modules"), join(this.home, "node_modules"));
    writeFileSync(join(this.home, "shop.mjs"), this.#localize(codeOf(PAGE, "js")[0] ?? ""));
    return this.run(`"${process.execPath}" ../shop.mjs`);
  }

  connect(brokers: readonly string[], user?: string): Stratalog {
    const auth = user && { user, password: this.text(`secrets/${user}.password`).trim() };
    return connect({ brokers, tls: { ca: this.text("ca.crt") }, ...(auth && { auth }) });
  }

  /** Sends as `shop` until the task ends. No send may fail. Resolves to the values sent. */
  async sendDuring(brokers: readonly string[], task: () => Promise<void>): Promise<string[]> {
    await using client = this.connect(brokers, "shop");
    using load = new AcknowledgedLoad(client, "orders", { recordsPerSecond: 10, inFlightMax: 1 });
    await task();
    await load.stop();
    load.throwIfFailed();
    return load.acknowledged.map(({ value }) => value);
  }

  /** The values of all records of `orders`, sorted. */
  async records(): Promise<string[]> {
    const lines = (await this.run("strata replay orders")).trimEnd().split("\n");
    return lines.map((line) => line.replace(/^.*\t/, "")).toSorted();
  }

  remove(): void {
    rmSync(this.home, { recursive: true });
  }

  #localize(text: string): string {
    let result = text
      .replaceAll(/(?<= )stratalog:\d[\w.-]*/g, this.#image)
      .replaceAll("init compose production", `$& --image ${this.#image}`)
      .replaceAll(/(?<=(?:compose|cd|use) )production\b/g, this.name);
    for (const [printed, own] of this.#replacements) result = result.replaceAll(printed, own);
    return result;
  }
}

/** Docker finds its plugins through the home directory, which the reader replaces. */
function dockerConfig(): string {
  return process.env["DOCKER_CONFIG"] ?? join(process.env["HOME"] ?? "", ".docker");
}
