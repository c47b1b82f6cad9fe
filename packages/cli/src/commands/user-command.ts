import type { Command } from "commander";
import {
  addSubcommand,
  examples,
  type NewPasswordOptions,
  withNewCredential,
  withNewPassword,
} from "./access-subcommand.ts";
import type { CliContext } from "./cli-context.ts";
import type { FormatOptions } from "./client-command.ts";

const load = () => import("../access/run-user.ts");
const GENERATED = "Without a flag for it, a password is generated and printed once.";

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
    "Shows a user and its rights; by default your own.",
    examples(["user describe shop"]),
  ).action(async (name: string | undefined, options: FormatOptions) =>
    (await load()).describeUser(name, options, context),
  );
  for (const [verb, description] of [
    ["disable", "Ends the connections of a user, and refuses its log-ins."],
    ["enable", "Lets a disabled user log in again."],
  ] as const) {
    addSubcommand(user, `${verb} <name>`, description, examples([`user ${verb} shop`])).action(
      async (name: string, options: FormatOptions) =>
        (await load()).changeUser(verb, name, options, context),
    );
  }
  addSubcommand(
    user,
    "delete <name>",
    "Deletes a user with its rights, tokens and quota.",
    examples(["user delete shop --yes"]),
  )
    .option("--yes", "confirm the deletion")
    .action(
      async (
        name: string,
        options: FormatOptions & { readonly yes?: boolean },
        command: Command,
      ) => {
        if (options.yes !== true) {
          command.error(
            `error: this deletes ${name} and its rights and tokens; confirm with --yes`,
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
    "Creates a user without rights.",
    examples(["user create shop > shop.password", "user create billing --certificate"], GENERATED),
  );
  withNewCredential(create).action(async (name: string, options: NewPasswordOptions) =>
    (await load()).createUser(name, options, context),
  );
  const passwd = addSubcommand(
    user,
    "passwd <name>",
    "Sets a password, and ends the log-ins by the old one.",
    examples(["user passwd shop > new.password", "user passwd ops --ask --user ops"], GENERATED),
  );
  withNewPassword(passwd).action(async (name: string, options: NewPasswordOptions) =>
    (await load()).setPassword(name, options, context),
  );
  withNewPassword(user.command("hash <name>"))
    .description("Prints the JSON for the broker setting access.admin.file. Needs no cluster.")
    .addHelpText(
      "after",
      examples(
        ["user hash ops --new-password-file ops.password > admin.json"],
        "Without a flag for it, a password is generated and printed on standard error.",
      ),
    )
    .action(async (name: string, options: NewPasswordOptions) =>
      (await load()).hashUser(name, options, context),
    );
}
