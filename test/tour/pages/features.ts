import { describe, expect, it } from "vitest";
import { codeOf, commandsOf } from "../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../kit/strata/manual-reader.ts";

const QUEUES = "docs/guides/queues.md";
const TRANSACTIONS = "docs/guides/transactions.md";
const EVENT_SOURCING = "docs/guides/event-sourcing.md";

/** The guides to queues, transactions and event sourcing. */
export function describeFeatureGuides(reader: ManualReader): void {
  describe("the guide to queues", () => {
    it("shows a first program that gets its jobs in the order that it says", async () => {
      const example = codeOf(QUEUES, "js")[0]!;
      // How far a worker gets in three seconds depends on the machine.
      const patient = example.replace(
        /^setTimeout.*$/m,
        "while ((await queue.peek()).length > 0) await new Promise((go) => setTimeout(go, 100));\n$&",
      );
      const printed = await reader.runProgram(patient.replace("3000", "0"));
      expect(printed).toMatch(/^cy\n(bob\nann|ann\nbob)\n$/);
    });

    it("shows commands that work one after the other", async () => {
      let printed = "";
      for (const command of commandsOf(QUEUES)) printed += await reader.runCommand(command);
      expect(printed).toMatch(
        /resizing cat.jpg.*delayed.*not an image.*revive 1 job.*purged 1 job/s,
      );
    });
  });

  describe("the guide to transactions", () => {
    it("shows a first program that prints what it says", async () => {
      expect(await reader.runProgram(codeOf(TRANSACTIONS, "js")[0]!)).toBe("sold out\nbook\n");
    });
  });

  describe("the guide to event sourcing", () => {
    it("shows programs that print what they say, one after the other", async () => {
      const [first = "", ...others] = codeOf(EVENT_SOURCING, "js");
      const program = first.replace("await log.close();", (end) => `${others.join("")}${end}`);
      const said = [...program.matchAll(/^console\.log.*; \/\/ (.*\n)/gm)].map(([, line]) => line);
      expect(await reader.runProgram(program)).toBe(said.join(""));
    });

    it("shows commands that work one after the other", async () => {
      let printed = "";
      for (const command of commandsOf(EVENT_SOURCING)) printed += await reader.runCommand(command);
      expect(printed).toMatch(/p-9\t\{"type":"Delivered"\}\np-9\t\{"scan":"s-1".*\n$/);
    });
  });
}
