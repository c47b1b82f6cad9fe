import type { Command } from "commander";
import {
  addSubcommand,
  examples,
  withNewCredential,
  withNewPassword,
} from "./access-subcommand.ts";
import type { CliContext } from "../shared/cli-context.ts";
import {
  destructive,
  type DryRunFlag,
  dryRunOption,
  type FormatOptions,
} from "../shared/client-command.ts";
import type { NewPasswordOptions } from "./new-password.ts";

const load = () => import("./run-user.ts");
const GENERATED = "Unless a flag says otherwise, a password is generated and printed once.";

/** Adds `strata user`. */
export function addUserCommand(program: Command, context: CliContext): void {
  const user = program
    .command("user")
    .summary("create, show, disable and delete users")
    .description("Creates, shows, disables and deletes users, and sets their passwords.")
    .addHelpText(
      "after",
      examples(["user create shop > shop.password", "user list", "user disable shop"]),
    );
  addPasswordCommands(user, context);
  addSubcommand(user, "list", "Lists users.", examples(["user list", "user list -o json"])).action(
    async (options: FormatOptions) => (await load()).listUsers(options, context),
  );
  addSubcommand(
    user,
    "describe [name]",
    "Shows a user (yourself by default) and their permissions.",
    examples(["user describe shop"]),
  ).action(async (name: string | undefined, options: FormatOptions) =>
    (await load()).describeUser(name, options, context),
  );
  for (const [verb, description] of [
    ["disable", "Closes a user's connections and stops the user from authenticating."],
    ["enable", "Lets a disabled user authenticate again."],
  ] as const) {
    const change = addSubcommand(
      user,
      `${verb} <name>`,
      description,
      examples([`user ${verb} shop`]),
    );
    if (verb === "disable") destructive(change, context);
    change.action(async (name: string, options: FormatOptions) =>
      (await load()).changeUser(verb, name, options, context),
    );
  }
  const deletion = addSubcommand(
    user,
    "delete <name>",
    "Deletes a user with their permissions, tokens and quota.",
    examples(["user delete shop --yes"]),
  );
  destructive(deletion, context)
    .option("--yes", "confirm the deletion")
    .addOption(dryRunOption())
    .action(
      async (
        name: string,
        options: FormatOptions & DryRunFlag & { readonly yes?: boolean },
        command: Command,
      ) => {
        if (options.yes !== true && options.dryRun !== true) {
          command.error(
            `error: this deletes ${name} and its permissions and tokens; confirm with --yes`,
          );
        }
        await (await load()).changeUser("delete", name, options, context);
      },
    );
}

function addPasswordCommands(user: Command, context: CliContext): void {
  const create = addSubcommand(
    user,
    "create <name>",
    "Creates a user with no permissions.",
    examples(["user create shop > shop.password", "user create billing --certificate"], GENERATED),
  );
  withNewCredential(create).action(async (name: string, options: NewPasswordOptions) =>
    (await load()).createUser(name, options, context),
  );
  const passwd = addSubcommand(
    user,
    "passwd <name>",
    "Sets a user's password, and ends the sessions that used the old one.",
    examples(["user passwd shop > new.password", "user passwd ops --ask --user ops"], GENERATED),
  );
  withNewPassword(destructive(passwd, context)).action(
    async (name: string, options: NewPasswordOptions) =>
      (await load()).setPassword(name, options, context),
  );
  withNewPassword(user.command("hash <name>"))
    .description(
      "Prints the JSON for the broker setting access.admin.file. It does not need a cluster.",
    )
    .addHelpText(
      "after",
      examples(
        ["user hash ops --new-password-file ops.password > admin.json"],
        "Unless you supply a password, one is generated and printed on standard error.",
      ),
    )
    .action(async (name: string, options: NewPasswordOptions) =>
      (await load()).hashUser(name, options, context),
    );
}
