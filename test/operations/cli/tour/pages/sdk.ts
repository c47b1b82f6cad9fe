import { describe, expect, it } from "vitest";
import { codeOf, commandsOf } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

/** What the program of each guide prints. */
const OUTPUTS: Readonly<Record<string, RegExp>> = {
  connecting: /^(?:broker \d is at 127\.0\.0\.1:\d+\n){3}$/,
  producing: /^book is in partition (\d) at offset 0\nlamp is in partition \1 at offset 1\n$/,
  serdes: /^user-1 \{ plan: 'pro' \} signup\n$/,
  consuming: /^welcome, user-1 \{ plan: 'pro' \}\n$/,
  handlers: /^charged 12 in attempt 2\n$/,
  "delivery-guarantees": /^the first .* parcel-1\n.* offline\nthe second .* parcel-1\n$/,
  replaying: /^lamp 10\nbook 4\nlamp -3\n7 lamps in stock\n$/,
  administration: /^page-views has 6 partitions\npage-views still exists\n$/,
  testing: /pass 1\n/,
  "coming-from-kafkajs": /^Hello\n$/,
  "coming-from-kurrentdb": /^\[ 1, 2, 3 \]\n$/,
  "coming-from-nats": /^true\nDone: Buy tea\n$/,
};

/** The program of the guide to handlers fails once on purpose, which is logged with its stack. */
const WARNINGS = {
  handlers: /^stratalog: the handler .* in attempt 1: .* is busy\n +Error: .*\n(?: +at .*\n)+$/,
};

/** Turns the record that the guide to handlers has sent into a dead letter. */
const FAILING_CONSUMER = `
import { connect } from "@stratalog/client";

const warn = (_, message) => message.includes("charges.dlq") && void consumer.close();
const log = connect({ brokers: ["127.0.0.1:9105"], logger: { warn } });
const consumer = log.consumer({ group: "declining", topics: ["charges"], from: "earliest" });
const handler = () => Promise.reject(new Error("the card was declined"));
await consumer.run({ handler, retry: { attempts: 1 }, deadLetter: true });
await log.close();
`;

/** The guides to the SDK. */
export function describeSdkGuides(reader: ManualReader): void {
  describe("the guides to the SDK", () => {
    it.each(Object.entries(OUTPUTS))("have a program that works: %s", async (name, output) => {
      const programs = codeOf(`docs/guides/${name}.md`, "js");
      expect(programs).toHaveLength(1);
      for (const program of programs)
        expect(await reader.runProgram(program, WARNINGS[name])).toMatch(output);
    });

    it("have commands that show a dead letter and send it back", async () => {
      await reader.runProgram(FAILING_CONSUMER);
      const commands = Object.keys(OUTPUTS).flatMap((name) => commandsOf(`docs/guides/${name}.md`));
      let printed = "";
      for (const command of commands) printed += await reader.runCommand(command, reader.folder);
      expect(printed).toContain("the card was declined");
    });
  });
}
