import { EFFECTIVE_TOPIC_SETTINGS } from "@stratalog/metadata";
import { Command } from "commander";
import { expect, it } from "vitest";
import { addTopicCommand } from "./topic-command.ts";

// The help cannot read the table of settings, because every command would then load that package.
it("the help of topic create lists every setting that users have a reason to set", () => {
  let help = "";
  const program = new Command().configureOutput({ writeOut: (text) => (help += text) });
  addTopicCommand(program, {});
  program.commands[0]?.commands.find((each) => each.name() === "create")?.outputHelp();
  const missing = EFFECTIVE_TOPIC_SETTINGS.filter((name) => !help.includes(name));
  expect(missing).toEqual([
    "compression.type",
    "message.timestamp.difference.max.ms",
    "accepted.start.offsets",
    "import.source",
    "restored.from",
    "imported.from",
    "snapshots.of",
  ]);
});
