// docs/reference/commands.md, from the tree of commands that also prints `strata --help`.
import { createProgram } from "../../packages/cli/src/program.ts";

type Command = ReturnType<typeof createProgram>;

/** A group of options that more commands than this have is listed once, at the end of the page. */
const REPEATS_MAX = 5;
const OPTION_HEADINGS = ["option", "description"];

/** The whole page. */
export function commandsPage(): string {
  const { signal } = new AbortController();
  const ignore = (): void => {};
  const program = createProgram({
    output: { line: ignore, fields: ignore, write: () => true, note: ignore, progress: ignore },
    signal,
    force: signal,
    outliveTerminal: ignore,
    setExitCode: ignore,
  });
  const commands = descendantsOf(program);
  const groups = commands.flatMap(optionGroupsOf);
  const shared = [...Map.groupBy(groups, keyOf).values()].flatMap((same) =>
    same.length > REPEATS_MAX ? same.slice(0, 1).filter(({ title }) => title !== "Options") : [],
  );
  return `${[
    "# Commands",
    "This page lists every `strata` command with its options. It is generated from the help texts by `npm run docs`, so\n" +
      "`--help` shows you the same information. To learn the command line, start with [its guide](../guides/command-line.md).",
    overview(program),
    ...helpAfter(program).remarks,
    ...commands.flatMap((command) => section(command, shared)),
    "## Shared options",
    ...shared.flatMap(({ title, rows }) => [`### ${title} options`, table(OPTION_HEADINGS, rows)]),
  ].join("\n\n")}\n`;
}

function childrenOf(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return command.commands.filter((child) => visible.includes(child));
}

function descendantsOf(command: Command): Command[] {
  return childrenOf(command).flatMap((child) => [child, ...descendantsOf(child)]);
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

function linkTo(command: Command): string {
  return `[\`${command.name()}\`](#${pathOf(command).replaceAll(" ", "-")})`;
}

function overview(program: Command): string {
  const rows = childrenOf(program).map((command, index, all) => [
    command.helpGroup() === all[index - 1]?.helpGroup() ? "" : command.helpGroup().slice(0, -1),
    linkTo(command),
    prose(command.summary()),
  ]);
  return table(["subject", "command", "purpose"], rows);
}

function section(command: Command, shared: readonly OptionGroup[]): string[] {
  const heading = `${command.parent?.parent === null ? "##" : "###"} ${pathOf(command)}`;
  const { examples, remarks } = helpAfter(command);
  const description = prose(command.description());
  const children = childrenOf(command);
  if (children.length > 0) {
    return [heading, description, `Subcommands: ${children.map(linkTo).join(", ")}.`, ...remarks];
  }
  const help = command.createHelp();
  const parameters = command.registeredArguments
    .filter((argument) => argument.description !== "")
    .map((argument) => [`\`${argument.name()}\``, prose(help.argumentDescription(argument))]);
  const groups = optionGroupsOf(command);
  const isShared = (group: OptionGroup): boolean =>
    shared.some((other) => keyOf(other) === keyOf(group));
  const own = groups.filter((group) => !isShared(group)).flatMap(({ rows }) => rows);
  const links = groups
    .filter(isShared)
    .map(({ title }) => title.toLowerCase())
    .map((title) => `[${title} options](#${title.replaceAll(" ", "-")}-options)`);
  return [
    heading,
    description,
    `\`\`\`text\n${pathOf(command)} ${command.usage()}\n\`\`\``,
    ...(parameters.length === 0 ? [] : [table(["argument", "description"], parameters)]),
    ...(own.length === 0 ? [] : [table(OPTION_HEADINGS, own)]),
    ...(links.length === 0 ? [] : [`It also takes the ${links.join(" and the ")}.`]),
    ...remarks,
    `\`\`\`console\n${examples}\n\`\`\``,
  ];
}

/** The options under one heading of a command's help. */
interface OptionGroup {
  readonly title: string;
  readonly rows: readonly (readonly string[])[];
}

function keyOf({ rows }: OptionGroup): string {
  return rows.join();
}

function optionGroupsOf(command: Command): OptionGroup[] {
  const help = command.createHelp();
  const visible = command.options.filter(({ hidden }) => !hidden);
  const groups = Map.groupBy(visible, ({ helpGroupHeading = "Options:" }) => helpGroupHeading);
  return [...groups].map(([heading, options]) => {
    const title = heading.slice(0, -1);
    const rows = options.map((option) => [
      `\`${option.flags}\``,
      prose(help.optionDescription(option)) + (option.mandatory ? " (required)" : ""),
    ]);
    return { title, rows };
  });
}

/** What follows the options in a command's help: its examples, then paragraphs of remarks. */
function helpAfter(command: Command): { examples: string; remarks: string[] } {
  let text = "";
  command.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp();
  const [, after = ""] = text.split("\nExamples:\n");
  const [examples = "", ...remarks] = after.trimEnd().split("\n\n");
  return {
    // The help sets the explanation of an example apart by spaces. A shell needs a comment.
    examples: examples.replaceAll(/^ {2}/gm, "").replaceAll(/ {4,}(?!--)/g, "$&# "),
    remarks: remarks.map(prose),
  };
}

/** Plain text as Markdown. Flags and words that Markdown would take for markup become code. */
function prose(text: string): string {
  return text.replaceAll(
    /`[^`]*`|"(strata [^"]*)"|((?<![\w-])--[a-z][a-z-]*|[^\s(]*[<*~][^\s,;)]*(?<!\.))/g,
    (code, command?: string, word?: string) => {
      const plain = command?.replaceAll("\n", " ") ?? word;
      return plain === undefined ? code : `\`${plain}\``;
    },
  );
}

function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  return [headings, headings.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}
