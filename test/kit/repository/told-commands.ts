import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readSourceTree } from "./source-tree.ts";
import { repositoryRoot } from "../skips.ts";

/** A command that a page tells its reader to run. */
export interface ToldCommand {
  readonly page: string;
  readonly command: string;
  /** In a block of its own, or inside a sentence. */
  readonly where: "block" | "sentence";
}

/**
 * The pages about operations whose commands work on a plain development cluster, in the order in
 * which they build on each other. Those about security and tiered storage have tests of their own.
 */
export const OPERATIONS_PAGES = [
  "running",
  "retention",
  "sizing",
  "changing",
  "upgrading",
  "recovering",
  "backup/setting-up",
  "backup/restoring-a-topic",
  "backup/restoring-a-cluster",
  "backup/repeated-work",
  "backup/damaged-archive",
  "backup/test-restores",
  "backup/saving-a-topic",
  "backup/copying-directories",
].map((name) => `docs/operations/${name}.md`);

const SHELLS = new Set(["sh", "console", "bash", "shell", "powershell"]);
const PROGRAMS = "npm|npx|node|strata|docker|docker-compose|git|helm|kubectl|kcat|grpcurl";
const LINE = new RegExp(
  `^(?:[A-Z_]+=\\S+ )*(?:${PROGRAMS}|curl|echo|printf|openssl|python|go|protoc|pnpm|kafka-\\w+|cd|mkdir|rm|cp|grep|diff|ssh|alias|(?:\\.|\\.\\./[\\w-]+)/cluster\\.sh)\\b`,
);
/** A sentence names a command, with a program that is run and something to do. */
const INLINE = new RegExp(`(?<!\`)\`((?:[A-Z_]+=\\S+ )*(?:${PROGRAMS}) [^\`\\n]+)\`(?!\`)`, "g");

/** Pages for readers: all of the repository's Markdown but what is kept as a record. */
export function pages(): readonly { readonly path: string; readonly text: string }[] {
  return readSourceTree(repositoryRoot).files.filter(
    ({ path }) => path.endsWith(".md") && !/^(?:decisions|packages\/.+\/testdata)\//.test(path),
  );
}

/** Blocks of code of a page, with their language or "". */
export function blocksOf(text: string): readonly { language: string; code: string }[] {
  return [...text.matchAll(/^```(\w*)\n([^]*?)^```$/gm)].map(([, language = "", code = ""]) => ({
    language,
    code,
  }));
}

/** The text of a file of the repository. */
export function textOf(path: string): string {
  return readFileSync(join(repositoryRoot, path), "utf8");
}

/** The code of a page's blocks in one language. */
export function codeOf(page: string, language: string): readonly string[] {
  return blocksOf(textOf(page))
    .filter((block) => block.language === language)
    .map(({ code }) => code);
}

/** The lines of a page's `sh` blocks, which are the commands that tests run. */
export function commandsOf(page: string): readonly string[] {
  return codeOf(page, "sh")
    .flatMap((code) => code.replaceAll("\\\n", "").split("\n"))
    .filter((line) => line.trim() !== "" && !line.startsWith("#"));
}

/** Every command of the pages. */
export function toldCommands(): readonly ToldCommand[] {
  return pages().flatMap(({ path: page, text }) => {
    const lines = blocksOf(text)
      .filter(({ language }) => SHELLS.has(language))
      .flatMap(({ code }) => code.replaceAll(/\\\n\s*/g, "").split("\n"))
      .map((line) => line.replace(/\s+#.*$/, "").trim())
      .filter((line) => line !== "" && !line.startsWith("#"));
    const prose = text.replaceAll(/^```[^]*?^```$/gm, "");
    const inline = [...prose.matchAll(INLINE)].map(([, command = ""]) => command);
    return [
      ...lines.map((command) => ({ page, command, where: "block" as const })),
      ...inline.map((command) => ({ page, command, where: "sentence" as const })),
    ];
  });
}

/** Whether a line of a block begins as a command does. */
export function isCommand(line: string): boolean {
  return LINE.test(line);
}
