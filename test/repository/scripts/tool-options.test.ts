import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readSourceTree } from "../../kit/repository/source-tree.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { aboutOf, parseToolOptions } from "../../../scripts/tool-options.ts";

const kinds = { minutes: 5, only: String, seed: Number, quick: false };

it("gives numbers, texts and switches, or their defaults", () => {
  const args = ["--seed", "7", "--quick", "core"];
  const options = { minutes: 5, only: undefined, seed: 7, quick: true, words: ["core"] };
  expect(parseToolOptions(args, kinds, 1)).toEqual(options);
});

it.each([
  [["--minutes", "ten"], '--minutes takes a number, not "ten"'],
  [["--minutes="], '--minutes takes a number, not ""'],
  [["--minuts", "5"], "--minuts"],
  [["5"], 'nothing takes "5"'],
])("refuses %j", (args, message) => {
  expect(() => parseToolOptions(args, kinds, 0)).toThrow(message);
});

it("every tool begins with a comment that shows how to run it", () => {
  const tools = readSourceTree(repositoryRoot).files.filter(({ path, text }) => {
    return /^(?:bench|lab)\//.test(path) && text.includes("= toolOptions(");
  });
  expect(tools.length).toBeGreaterThan(15);
  const silent = tools.filter(({ text }) => !aboutOf(text).includes("npm run "));
  expect(silent.map(({ path }) => path)).toEqual([]);
});

function runTool(...args: readonly string[]): ReturnType<typeof spawnSync> {
  const tool = join(repositoryRoot, "test/kit/repository/sample-tool.ts");
  const flags = ["-C", "@stratalog/source", tool, ...args];
  return spawnSync(process.execPath, flags, { encoding: "utf8" });
}

it("--help tells what the tool's first comment does, and a wrong option what is wrong", () => {
  expect(runTool("--help")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^A tool that does nothing.*\n.*\[--rounds N\].*\n$/),
  });
  const stderr = expect.stringContaining('--rounds takes a number, not "fast"; --help tells more');
  expect(runTool("--rounds", "fast")).toMatchObject({ status: 2, stderr });
});
