import type { Command } from "commander";
import { describe, expect, it, vi } from "vitest";
import type { CliContext } from "./shared/cli-context.ts";
import { createProgram } from "./program.ts";

function program() {
  const lines: string[] = [];
  const errors: string[] = [];
  const context: CliContext = {
    output: {
      line: (text) => lines.push(text),
      fields: () => {},
      note: (text) => errors.push(text),
      progress: () => {},
    },
    signal: new AbortController().signal,
    force: new AbortController().signal,
    outliveTerminal: () => {},
    setExitCode: () => {},
  };
  const root = createProgram(context);
  for (const command of everyCommand(root)) {
    command.configureOutput({
      writeOut: (text) => lines.push(text),
      writeErr: (text) => errors.push(text),
    });
  }
  return { root, lines, errors };
}

function everyCommand(command: Command): Command[] {
  return [command, ...command.commands.flatMap(everyCommand)];
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

function hasFlag(command: Command, flag: string): boolean {
  return command.options.some(({ long }) => long === flag);
}

/** Judges by the command's name and description, and by flags that confirm a change. */
function previewsOrDeletes(command: Command): boolean {
  // Its --yes is for --apply, whose preview is `strata apply --dry-run`.
  if (command.name() === "dev") return false;
  const words = `${command.name()} ${command.description()}`;
  const verbs =
    /^(?:\S+ )?(?:permanently )?(?:delete|remove|revoke|abort|abandon|decommission|plan)/i;
  return verbs.test(words) || hasFlag(command, "--yes") || hasFlag(command, "--execute");
}

describe("the command line", () => {
  const helping = program();
  it.each(everyCommand(helping.root).map(pathOf))(
    "%s explains itself with examples",
    async (path) => {
      const { root, lines } = helping;
      lines.length = 0;
      const names = path.split(" ").slice(1);
      await expect(root.parseAsync([...names, "--help"], { from: "user" })).rejects.toMatchObject({
        exitCode: 0,
      });
      const [, examples = ""] = lines.join("").split("\nExamples:\n");
      expect(examples).toContain(`  ${path}`);
    },
  );

  it("lists each command with a summary", () => {
    const without = program().root.commands.filter((command) => command.summary() === "");
    // `complete` is hidden: only the scripts of completion call it.
    expect(without.map((command) => command.name())).toEqual(["complete"]);
  });

  it("lists each command under the heading of a group", () => {
    const help = program().root.helpInformation();
    expect(help).toMatch(/^Topics and records:\n {2}topic /m);
    expect(help).not.toMatch(/^Commands:/m);
  });

  it("takes --dry-run in every command that previews or deletes", () => {
    const commands = everyCommand(program().root).filter(previewsOrDeletes);
    expect(commands.length).toBeGreaterThanOrEqual(18);
    expect(commands.filter((command) => !hasFlag(command, "--dry-run")).map(pathOf)).toEqual([]);
  });

  it("names the cluster in every command that deletes or revokes", () => {
    const silent = everyCommand(program().root)
      .filter((command) => previewsOrDeletes(command) && hasFlag(command, "--profile"))
      .filter((command) => command.getOptionValue("notice") === undefined)
      .map(pathOf);
    // These delete nothing, or name the cluster when they warn of a loss.
    const others = / (?:restore|restore-once|plan|topic alter|queue alter|queue create|redrive)$/;
    expect(silent.filter((path) => !others.test(path))).toEqual([]);
  });

  it.each(
    everyCommand(program().root)
      .filter((command) => hasFlag(command, "--execute"))
      .map(pathOf),
  )("%s refuses --dry-run together with --execute", async (path) => {
    const args = [...path.split(" ").slice(1), "a", "--dry-run", "--execute"];
    if (path === "strata topic restore") args.push("--at", "-1h");
    await expect(program().root.parseAsync(args, { from: "user" })).rejects.toMatchObject({
      code: "commander.conflictingOption",
    });
  });

  it.each([
    [["fly"], "unknown command"],
    [["dev", "--brokers", "0"], "integer from 1 to 9"],
    [["dev", "--exit"], "need --tour"],
    [["dev", "--no-http", "--http-port", "1"], "cannot be used with --no-http"],
    [["cluster", "move", "orders", "--to", "1"], "as in orders/3"],
    [["cluster", "move", "orders/0", "--from", "1,2", "--to", "4"], "the same number"],
    [["cluster", "decommission", "4", "--cancel", "--dry-run"], "cannot be used with"],
    [["cluster", "add", "4", "--host", "log-4:9095"], "without a port"],
    [["topic", "list", "--password=s3cret"], "unknown option '--password'"],
    [["user", "create", "shop", "s3cret"], "Expected 1 argument but got 2.\n"],
    [["access", "grant", "shop"], "name a permission"],
    [["quota", "set", "shop"], "name a limit"],
    [["user", "delete", "shop"], "confirm with --yes"],
    [["topic", "delete-records", "a", "--before", "@12.01.2024", "--yes"], "@2026-01-31T12:00"],
    [
      ["topic", "delete-records", "a", "--before", "@Tue Jan 5 09:30:00 CST 2027", "--yes"],
      "@2026-01-31T12:00",
    ],
    [["topic", "delete-records", "a", "--before", "@2024-01-12"], "before 12 January 2024"],
    [["produce", "a", "--key-separator", ""], "every record an empty key"],
    [["replay", "a", "--key", ""], "It is empty"],
    [["stream", "list", "a", "--prefix", ""], "It is empty"],
    [["queue", "purge", "mail", "--code=", "--yes"], "It is empty"],
    [["produce", "a", "--separator", ";"], "need --csv"],
    [["produce", "a", "--repartition"], "need --json"],
    [["produce", "a", "--id", ""], "It is empty"],
    [["produce", "a", "--id", "x", "--id-field", "n"], "cannot be used with"],
    [["stream", "append", "a", "k", "1", "--expect", ""], "none, some or any"],
    [["stream", "append", "a", "k", "1", "--file", "f"], "events as arguments"],
    [["queue", "revive", "mail"], "select jobs"],
    [["queue", "purge", "mail"], "confirm with --yes"],
    [["queue", "purge", "mail", "--state", "locked", "--yes"], "waiting, delayed, retrying, dead"],
    [["queue", "alter", "mail"], "name what to change"],
    [["queue", "cancel", "mail", "17"], "as in 0/17"],
    [["queue", "add", "mail", "--delay", "10"], "such as 90s"],
    [["queue", "add", "mail", "--at", "1767225600"], "read as milliseconds"],
    [["queue", "add", "mail", "--separator", ";"], "need --csv"],
    [["queue", "work", "mail", "ls", "-l"], "go after --"],
    [["broker", "--bogus"], "unknown option"],
  ])("refuses %j before doing anything", async (args, expected) => {
    const { root, errors } = program();
    await expect(root.parseAsync(args, { from: "user" })).rejects.toMatchObject({ exitCode: 1 });
    expect(errors.join("")).toContain(expected);
  });
});

describe("completion", () => {
  it.each([
    [["access", "gr"], "grant"],
    [["queue", "rev"], "revive"],
    [["stream", "app"], "append"],
    [["topic", "cr"], "create"],
    [["topic", "create", "--part"], "--partitions"],
    [["topic", "list", "--output", ""], "json"],
  ])("answers %j with what could come next", async (words, expected) => {
    const answers: string[] = [];
    const spy = vi.spyOn(console, "log").mockImplementation((text) => answers.push(String(text)));
    try {
      await program().root.parseAsync(["complete", "--", ...words], { from: "user" });
    } finally {
      spy.mockRestore();
    }
    expect(answers.join("\n")).toContain(expected);
  });
});
