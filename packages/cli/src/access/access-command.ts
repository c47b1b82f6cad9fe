import { type AccessMode, RIGHT_FLAGS } from "@stratalog/access";
import type { UserGrant } from "@stratalog/client";
import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { addSubcommand, examples, withNewCredential } from "./access-subcommand.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { destructive, dryRunOption, type FormatOptions } from "../shared/client-command.ts";
import { collect } from "../shared/option-parsers.ts";
import type { NewPasswordOptions } from "./new-password.ts";

type Thing = Omit<Required<UserGrant>, "right">;

const PATTERNS =
  "Give each topic, group or id as a name, 'prefix*' or '*'. You can repeat each flag.";

/** Adds `strata access`. */
export function addAccessCommand(program: Command, context: CliContext): void {
  const access = program
    .command("access")
    .summary("enable access control; grant and revoke permissions")
    .description("Enables access control and manages the permissions of users.")
    .addHelpText(
      "after",
      examples([
        "access init --admin ops > ops.password",
        "access grant shop --write orders --user ops",
        "access status --user ops",
        "access mode enforce --user ops",
      ]),
    );
  addModes(access, context);
  addRights(access, context);
  addCheck(access, context);
}

function addModes(access: Command, context: CliContext): void {
  addSubcommand(
    access,
    "status",
    "Shows the access mode, and the requests that the brokers denied or would deny.",
    examples(
      ["access status", "access status -o json"],
      "Only administrators can see denied requests. A broker's counts reset when it restarts.",
    ),
  ).action(async (options: FormatOptions) => {
    const { showAccess } = await import("./access-status.ts");
    await showAccess(options, context);
  });
  const init = addSubcommand(
    access,
    "init",
    "Creates the first administrator and switches to report mode.",
    examples(
      ["access init --admin ops > ops.password", "access init --admin ops --ask"],
      "A generated password is printed once. Running clients are not affected.",
    ),
  ).requiredOption("--admin <name>", "name of the administrator");
  withNewCredential(init).action(
    async (options: NewPasswordOptions & { readonly admin: string }) => {
      const { initAccess } = await import("./run-user.ts");
      await initAccess(options.admin, options, context);
    },
  );
  addSubcommand(
    access,
    "mode",
    "Sets the access mode.",
    examples(
      ["access mode enforce --user ops", "access mode report --user ops"],
      "Open mode allows everything. Report mode also allows everything, but records the " +
        "requests that\nenforce mode would deny.",
    ),
  )
    .addArgument(new Argument("<mode>", "the new mode").choices(["open", "report", "enforce"]))
    .option("--trust-peer-network", "confirm that only brokers can reach the peer port")
    .action(async (mode: AccessMode, options: FormatOptions) => {
      const { setMode } = await import("./access-status.ts");
      await setMode(mode, options, context);
    });
}

function addRights(access: Command, context: CliContext): void {
  const grant = addSubcommand(
    access,
    "grant <user>",
    "Grants permissions to a user, and shows the existing resources that they match.",
    examples(
      [
        "access grant shop --write orders",
        "access grant billing --read 'orders*' --group billing",
        "access grant billing --write invoices --transaction 'billing-*'",
        "access grant anonymous --read prices",
      ],
      PATTERNS,
    ),
  );
  const granted = addRightFlags(grant);
  grant.action(async (user: string, options: FormatOptions) => {
    const { runGrant } = await import("./run-rights.ts");
    await runGrant(user, granted(), options, context);
  });
  const revoke = addSubcommand(
    access,
    "revoke <user>",
    "Revokes permissions from a user. Name them exactly as they were granted.",
    examples(
      ["access revoke shop --write orders", "access revoke shop --all"],
      `${PATTERNS}\nExits with code 3 if the user has no such grant.`,
    ),
  );
  destructive(revoke, context).addOption(dryRunOption());
  const revoked = addRightFlags(revoke);
  revoke.addOption(
    new Option("--all", "revoke all of the user's permissions").helpGroup("Permissions:"),
  );
  revoke.action(async (user: string, options: FormatOptions & { readonly all?: boolean }) => {
    const { runRevoke } = await import("./run-rights.ts");
    await runRevoke(user, options.all === true ? "all" : revoked(), options, context);
  });
}

/** Returns a function that gives the rights on the parsed command line, which must have one. */
function addRightFlags(command: Command): () => readonly Required<UserGrant>[] {
  const flags = RIGHT_FLAGS.map(([flag, right, resource, meaning]) => {
    const option = new Option(flag, meaning).helpGroup("Permissions:");
    command.addOption(resource === "cluster" ? option : option.argParser(collect));
    return { key: option.attributeName(), right, resource };
  });
  return () => {
    const values = command.opts<Record<string, true | readonly string[] | undefined>>();
    const grants = flags.flatMap(({ key, right, resource }) => {
      const given = values[key] ?? [];
      return (given === true ? [""] : given).map((pattern) => ({ right, resource, pattern }));
    });
    if (grants.length === 0) command.error("error: name a permission, such as --read orders");
    return grants;
  };
}

function addCheck(access: Command, context: CliContext): void {
  addSubcommand(
    access,
    "check",
    "Checks whether enforce mode would allow an operation, and shows the grant that allows it.",
    examples(
      [
        "access check shop write orders",
        "access check billing read group:billing",
        "access check ops manage cluster",
      ],
      "Exits with code 5 if the operation is not allowed.",
    ),
  )
    .argument("<user>", "name of the user")
    .addArgument(
      new Argument("<right>", "the permission to check").choices([
        "describe",
        "read",
        "write",
        "manage",
      ]),
    )
    .argument("<thing>", "a topic, topic:NAME, group:NAME, transaction:ID or cluster", parseThing)
    .action(
      async (user: string, right: UserGrant["right"], thing: Thing, options: FormatOptions) => {
        const { runCheck } = await import("./run-rights.ts");
        await runCheck(user, { right, ...thing }, options, context);
      },
    );
}

function parseThing(text: string): Thing {
  if (text === "cluster") return { resource: "cluster", pattern: "" };
  for (const resource of ["group", "transaction"] as const) {
    if (text.startsWith(`${resource}:`))
      return { resource, pattern: text.slice(resource.length + 1) };
  }
  const pattern = text.replace(/^topic:/, "");
  if (!pattern.includes(":")) return { resource: "topic", pattern };
  throw new InvalidArgumentError(
    "Write a topic, topic:NAME, group:NAME, transaction:ID or cluster.",
  );
}
