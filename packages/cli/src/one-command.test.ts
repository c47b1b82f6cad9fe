import { expect, it } from "vitest";
import { createProgram } from "./program.ts";

const context = {} as never;
const whole = createProgram(context).commands.filter((each) => !each.name().startsWith("complet"));

it.each(whole.map((command) => [command.name(), command] as const))(
  "a command line that begins with %s declares that command alone, as it is in the whole tree",
  (name, command) => {
    const { commands } = createProgram(context, name);
    expect(commands.map((each) => each.name())).toEqual([name, "completion", "complete"]);
    expect(commands[0]?.helpInformation()).toBe(command.helpInformation());
  },
);

it.each(["groups", "topci", "--help", "constructor"])("%s gets all commands", (word) => {
  expect(createProgram(context, word).commands).toHaveLength(whole.length + 2);
});
