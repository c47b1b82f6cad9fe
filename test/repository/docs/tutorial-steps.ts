// Follows the tutorial block by block, in a project in which its packages are installed.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { blocksOf, textOf } from "../../kit/repository/told-commands.ts";
import { devAddresses, withBrokers } from "../../kit/strata/manual-reader.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";

export const TUTORIAL = "docs/getting-started/tutorial.md";

/** The first blocks build and install the packages. */
const INSTALLING_BLOCKS = 2;
/** The programs that the reader stops with Ctrl-C once they have printed their lines. */
const UNTIL_CTRL_C = /^node (?:billing|send-receipts)\.ts$/m;

/** Runs commands in a process group of their own, as a terminal does. */
function inTerminal(commands: string, cwd: string): RunningProgram {
  const program = new RunningProgram("sh", ["-ec", commands], { cwd, detached: true });
  program.child.stdin?.end();
  return program;
}

/** Signals the whole group, and waits until its last process has closed the output. */
async function pressCtrlC(program: RunningProgram): Promise<void> {
  if (program.child.exitCode === null) process.kill(-program.child.pid!, "SIGINT");
  await program.finished;
}

/** Lines in a fixed order, because records of different partitions come in any order. */
function linesOf(text: string): readonly string[] {
  return text.split("\n").filter(Boolean).toSorted();
}

async function runStep(commands: string, shown: string, project: string): Promise<void> {
  if (UNTIL_CTRL_C.test(commands)) {
    const program = inTerminal(commands, project);
    try {
      await expect.poll(() => linesOf(program.stdout)).toEqual(linesOf(shown));
    } finally {
      await pressCtrlC(program);
    }
    return;
  }
  const { code, stdout, stderr } = await inTerminal(commands, project).finished;
  expect({ commands, code, stdout, stderr }).toMatchObject({ code: 0 });
  expect(linesOf(stdout)).toEqual(expect.arrayContaining([...linesOf(shown)]));
}

/**
 * Saves each `ts` block under the name in its first line, runs each `sh` block, and compares its
 * output with the `text` block after it. Returns the names of the files.
 */
export async function followTutorial(project: string): Promise<readonly string[]> {
  const [start, ...blocks] = blocksOf(textOf(TUTORIAL)).slice(INSTALLING_BLOCKS);
  const cluster = inTerminal(start!.code, project);
  const files: string[] = [];
  try {
    await cluster.says("Ctrl-C stops the cluster");
    const addresses = devAddresses(cluster.stderr);
    for (const [at, { language, code }] of blocks.entries()) {
      const next = blocks[at + 1];
      if (language === "ts") {
        const name = /^\/\/ (\S+)\n/.exec(code)![1]!;
        await writeFile(join(project, name), withBrokers(code, addresses));
        files.push(name);
      } else if (language === "sh") {
        await runStep(code, next?.language === "text" ? next.code : "", project);
      } else {
        expect([blocks[at - 1]?.language, language]).toEqual(["sh", "text"]);
      }
    }
  } finally {
    await pressCtrlC(cluster);
  }
  return files;
}
