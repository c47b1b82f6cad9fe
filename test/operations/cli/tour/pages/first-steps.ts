import { describe, expect, it } from "vitest";
import { codeOf, commandsOf, textOf } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";
import { RunningProgram } from "../../../../kit/strata/strata-process.ts";

const manifest = JSON.parse(textOf("package.json")) as {
  readonly version: string;
  readonly scripts: Readonly<Record<string, string>>;
};

/** The README, and the pages for a first day. */
export function describeFirstSteps(reader: ManualReader): void {
  describe("the README", () => {
    it("has the two commands", () => {
      expect(commandsOf("README.md")).toEqual(["npm start", "npm test"]);
    });

    it("names scripts that exist", () => {
      expect(manifest.scripts["start"]).toBe("node packages/cli/bin/strata.js dev --tour");
      expect(manifest.scripts["test"]).toBe("node scripts/test.mjs");
    });

    it("names a command that npx finds, of the manifest's version", async () => {
      const { code, stdout } = await new RunningProgram("npx", ["stratalog", "--version"]).finished;
      expect({ code, stdout }).toEqual({ code: 0, stdout: `${manifest.version}\n` });
    });

    it("shows the programs as they are", () => {
      const files = ["examples/first.mjs", "examples/first-replay.mjs"];
      expect(codeOf("README.md", "js")).toEqual(files.map(textOf));
    });

    it("shows a group that reads only the new record in a second run", async () => {
      const example = codeOf("README.md", "js")[0]!;
      const printed = [await reader.runProgram(example), await reader.runProgram(example)];
      expect(printed).toEqual(["0n p-1 { amount: 12 }\n", "1n p-1 { amount: 12 }\n"]);
    });

    it("shows a replay that leaves out the records before its offset", async () => {
      const example = codeOf("README.md", "js")[1]!;
      const printed = [await reader.runProgram(example), await reader.runProgram(example)];
      expect(printed).toEqual(["70\n", "70\n"]);
    });
  });

  describe("the page about installation", () => {
    it("shows commands that work one after the other", async () => {
      const commands = commandsOf("docs/getting-started/installation.md");
      expect(commands.length).toBeGreaterThan(5);
      for (const command of commands) {
        const stdout = await reader.runCommand(command);
        if (/consume|replay/.test(command)) expect(stdout).toContain("/pricing");
      }
    });
  });
}
