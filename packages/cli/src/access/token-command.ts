import type { Command } from "commander";
import { addSubcommand, examples } from "./access-subcommand.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { destructive, dryRunOption, type FormatOptions } from "../shared/client-command.ts";
import { duration } from "../shared/option-parsers.ts";
import type { TokenOptions } from "./run-token.ts";

const CENTURY_MS = 36_500 * 86_400_000;
const load = () => import("./run-token.ts");

/** Adds `strata token`. */
export function addTokenCommand(program: Command, context: CliContext): void {
  const token = program
    .command("token")
    .summary("create, list and revoke tokens")
    .description("Creates, lists and revokes tokens. A token has the same permissions as its user.")
    .addHelpText("after", examples(["token create billing > billing.token", "token list"]));
  addSubcommand(
    token,
    "create [user]",
    "Creates a token for a user (yourself by default) and prints it once.",
    examples([
      "token create billing --expires 90d --label deploy > billing.token",
      "token create --user ops --expires 8h",
    ]),
  )
    .option(
      "--expires <duration>",
      "lifetime of the token, such as 8h or 90d (default: never expires)",
      duration(CENTURY_MS),
    )
    .option("--label <text>", "a note about the token's purpose")
    .action(async (user: string | undefined, options: TokenOptions) =>
      (await load()).createToken(user, options, context),
    );
  addSubcommand(
    token,
    "list [user]",
    "Lists a user's tokens, or all tokens that you are allowed to see.",
    examples(["token list", "token list billing -o json"]),
  ).action(async (user: string | undefined, options: FormatOptions) =>
    (await load()).listTokens(user, options, context),
  );
  const revoke = addSubcommand(
    token,
    "revoke <id>",
    "Revokes a token and closes the connections that use it.",
    examples(["token revoke 7f3a9c01d24be658"]),
  );
  destructive(revoke, context)
    .addOption(dryRunOption())
    .action(async (id: string, options: FormatOptions) =>
      (await load()).revokeToken(id, options, context),
    );
}
