import { describe, expect, it } from "vitest";
import { codeOf, commandsOf, pages } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

/** These guides, and the further pages in the folders of the same names. */
const FEATURE_PAGE =
  /^docs\/guides\/(?:queues|transactions|event-sourcing|deduplication|compaction|schemas)[./]/;
const LAST_LINE = "await log.close();";

/** What all the commands of a page print together. */
const COMMAND_OUTPUT: Readonly<Record<string, RegExp>> = {
  "docs/guides/queues.md": /resizing cat\.jpg.*delayed.*dog\.jpg/s,
  "docs/guides/queues/status-and-progress.md": /waiting.*cancelled the job with key/s,
  "docs/guides/queues/retries.md": /not an image.*revive 1 job.*purged 1 job/s,
  "docs/guides/queues/schedules.md": /nightly.*30 2 \* \* \*.*Europe\/Berlin.*deleted.*nightly/s,
  "docs/guides/queues/managing.md": /march\.csv.*paused.*purge 1 job.*purged 1 job.*deleted/s,
  "docs/guides/queues/other-languages.md": /attempt 1: intro\.mp4/,
  "docs/guides/deduplication.md": /^[^{]*\{"scan":"s-1","parcel":"p-9"\}\n$/,
  "docs/guides/event-sourcing/key-index.md":
    /p-9\t\{"type":"Delivered"\}\np-9\t\{"type":"Scanned".*\nPARTITION +START\n$/,
  "docs/guides/event-sourcing/personal-data.md": /patients.*erasure\.ms/s,
  "docs/guides/compaction.md": /compacted to/i,
};

/**
 * A page's first `js` block is a program, and its other blocks go before that one's last line, unless
 * each of them connects by itself.
 */
function programsOf(page: string): readonly string[] {
  const [first = "", ...others] = codeOf(page, "js");
  if (others.every((block) => block.includes("= connect("))) return [first, ...others];
  expect(first).toContain(LAST_LINE);
  return [first.replace(LAST_LINE, () => others.join("") + LAST_LINE)];
}

/** The output that the comments after `console.log` promise. */
function commentedOutputOf(program: string): string {
  return [...program.matchAll(/console\.log\(.*; \/\/ (.*\n)/g)].map(([, line]) => line).join("");
}

/** The program, with a Ctrl-C as soon as it has printed so many lines. */
function interruptedAfter(lineCount: number, program: string): string {
  return `{
    const print = console.log;
    let linesLeft = ${lineCount};
    console.log = (...values) => {
      print(...values);
      if (--linesLeft === 0) process.kill(process.pid, "SIGINT");
    };
  }
  ${program}`;
}

/** The guides to queues, transactions, event sourcing, deduplication, compaction and schemas. */
export function describeFeatureGuides(reader: ManualReader): void {
  const paths = pages()
    .map(({ path }) => path)
    .filter((path) => FEATURE_PAGE.test(path));
  const withPrograms = paths.filter((page) => codeOf(page, "js").length > 0);
  const withCommands = paths.filter((page) => commandsOf(page).length > 0);

  describe("the feature guides", () => {
    it("have programs, and a known output for all commands", () => {
      expect(withPrograms.length).toBeGreaterThan(10);
      expect(withCommands.toSorted()).toEqual(Object.keys(COMMAND_OUTPUT).toSorted());
    });

    it.each(withPrograms)("%s shows a program that prints what the page says", async (page) => {
      for (const [at, program] of programsOf(page).entries()) {
        const promised = codeOf(page, "text")[at] ?? commentedOutputOf(program);
        expect(promised).not.toBe("");
        const lineCount = promised.trimEnd().split("\n").length;
        const runsUntilCtrlC = program.includes('"SIGINT"');
        const text = runsUntilCtrlC ? interruptedAfter(lineCount, program) : program;
        expect(await reader.runProgram(text)).toBe(promised);
      }
    });

    it.each(withCommands)("%s shows commands that work one after the other", async (page) => {
      let printed = "";
      for (const command of commandsOf(page)) printed += await reader.runCommand(command);
      expect(printed).toMatch(COMMAND_OUTPUT[page]!);
    });
  });
}
