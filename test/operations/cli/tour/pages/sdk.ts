import { describe, expect, it } from "vitest";
import { codeOf, commandsOf } from "../../../../kit/repository/told-commands.ts";
import type { ManualReader } from "../../../../kit/strata/manual-reader.ts";

/** What the program of each guide prints. */
const OUTPUTS: Readonly<Record<string, RegExp | readonly RegExp[]>> = {
  connecting: /^(?:broker \d is at 127\.0\.0\.1:\d+\n){3}$/,
  producing: /^book is in partition (\d) at offset 0\nlamp is in partition \1 at offset 1\n$/,
  serdes: /^user-1 \{ plan: 'pro' \} signup\n$/,
  consuming: /^welcome, user-1 \{ plan: 'pro' \}\n$/,
  handlers: [/^charged 12 in attempt 2\n$/, /^printed 2 labels for order-7\n$/],
  replaying: /^lamp 10\nbook 4\nlamp -3\n7 lamps in stock\n$/,
  administration: /^page-views has 6 partitions\npage-views still exists\n$/,
  testing: /pass 1\n/,
  "coming-from-kafkajs": /^Hello\n$/,
  "coming-from-kurrentdb": /^\[ 1, 2, 3 \]\n$/,
  "coming-from-nats": /^true\nDone: Buy tea\n$/,
};

/** The programs of the guide to handlers fail once on purpose, which is logged with its stack. */
const WARNINGS = {
  handlers: [
    /^stratalog: the handler .* in attempt 1: .* is busy\n +Error: .*\n(?: +at .*\n)+$/,
    /^stratalog: .* went to dispatches\.dlq: .* is offline.*\n +Error: .*\n(?: +at .*\n)+$/,
  ],
};

/** Gives the group of the guide to handlers a dead letter. */
const FAILING_CONSUMER = `
import { connect } from "@stratalog/client";

const warn = (_, message) => message.includes("charges.dlq") && void consumer.close();
const log = connect({ brokers: ["127.0.0.1:9105"], logger: { warn } });
await log.producer().send({ topic: "charges", value: { amount: 13 } });
const consumer = log.consumer({ group: "charging", topics: ["charges"], from: "earliest" });
const handler = () => Promise.reject(new Error("the card was declined"));
await consumer.run({ handler, retry: { attempts: 1 }, deadLetter: true });
await log.close();
`;

/** The guides to the SDK. */
export function describeSdkGuides(reader: ManualReader): void {
  describe("the guides to the SDK", () => {
    it.each(Object.entries(OUTPUTS))("have a program that works: %s", async (name, output) => {
      const programs = codeOf(`docs/guides/${name}.md`, "js");
      const outputs = [output].flat();
      expect(programs).toHaveLength(outputs.length);
      for (const [at, program] of programs.entries())
        expect(await reader.runProgram(program, WARNINGS[name]?.[at])).toMatch(outputs[at]);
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
