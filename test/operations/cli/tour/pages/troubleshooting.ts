import { describe, expect, it } from "vitest";
import { productionFiles, readSourceTree } from "../../../../kit/repository/source-tree.ts";
import { commandsOf, textOf } from "../../../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../../../kit/skips.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

const PAGE = "docs/operations/troubleshooting.md";

/** Leaves a group that has skipped three records, and a queue with a dead job. */
const MISHAPS = `import { connect } from "@stratalog/client";
const log = connect({ brokers: ["127.0.0.1:9105"] });
await log.admin().createTopic({ name: "signups" });
for (const value of ["ann", "bob", "cy"]) await log.producer().send({ topic: "signups", value });
const running = log.consumer({ group: "welcome", topics: ["signups"], from: "latest" }).run({ handler() {} });
await log.admin().createQueue({ name: "invitations" });
const queue = log.queue({ name: "invitations" });
await queue.add({ value: "ann" });
for await (const job of queue) {
  await job.fail("no such address");
  break;
}
const hasCommitted = ({ offsets }) => offsets.length > 0;
while (!(await log.admin().describeGroup("welcome").then(hasCommitted, () => false))) {
  await new Promise((resolve) => setTimeout(resolve, 50));
}
await log.close();
await running;
`;

/** The page about troubleshooting. */
export function describeTroubleshooting(reader: ManualReader): void {
  describe("troubleshooting", () => {
    it("makes a group read what it has skipped, and revives a dead job", async () => {
      await reader.runProgram(MISHAPS);
      let printed = "";
      for (const command of commandsOf(PAGE)) printed += await reader.runCommand(command);
      expect(printed).toMatch(/lag 0.*no such address.*revived 1 job/s);
      const next = await reader.runCommand("strata consume signups --group welcome --max 3");
      expect(next).toBe("ann\nbob\ncy\n");
    });

    it("quotes messages and error codes that the source has", () => {
      const source = productionFiles(readSourceTree(repositoryRoot))
        .map(({ text }) => text.replaceAll(/["`] \+\n\s*["`]/g, ""))
        .join("\n");
      const prose = textOf(PAGE).replaceAll(/^```[^]*?^```$/gm, "");
      const messages = prose.replaceAll(/`[^`]*`/g, "").match(/(?<=\s")[^"]+(?=")/g) ?? [];
      const codes = prose.match(/(?<=`)[A-Z]+(?:_[A-Z]+)+(?=`)/g) ?? [];
      expect(messages.length).toBeGreaterThan(8);
      const quotes = [...messages, ...codes].map((quote) => quote.replaceAll("\n", " "));
      expect(quotes.filter((quote) => !source.includes(quote))).toEqual([]);
    });
  });
}
