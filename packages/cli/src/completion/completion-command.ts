import type { Command } from "commander";

const EXAMPLES = `
Examples:
  strata completion bash > ~/.local/share/bash-completion/completions/strata
  strata completion zsh > "\${fpath[1]}/_strata"
  strata completion fish > ~/.config/fish/completions/strata.fish

PowerShell is supported too. Bash needs the bash-completion package. Create the directory first, and
open a new shell afterwards. The script calls strata, so it stays current when you upgrade.`;

/**
 * Adds `strata completion`, and the hidden `strata complete` that its scripts call. `createTree`
 * creates the commands to complete. The completion library is loaded only when one of the two runs.
 */
export function addCompletionCommand(program: Command, createTree: () => Command): void {
  const run = async (args: readonly string[]): Promise<void> => {
    const { default: complete } = await import("@bomb.sh/tab/commander");
    const tree = createTree();
    complete(tree, { completionCommandName: "completion" });
    await tree.parseAsync(args, { from: "user" });
  };
  program
    .command("completion <shell>")
    .summary("print a shell completion script")
    .description("Prints a completion script for bash, zsh, fish or powershell.")
    .addHelpText("after", EXAMPLES)
    .action((shell: string) => run(["completion", shell]));
  program
    .command("complete [words...]", { hidden: true })
    .description("Prints completions for a command line.")
    .allowUnknownOption()
    .addHelpText("after", "\nExamples:\n  strata complete -- topic cr")
    .action((words: readonly string[]) => run(["complete", "--", ...words]));
}
