import type { Command } from "commander";
import { addSubcommand, examples } from "./access-subcommand.ts";
import type { CliContext } from "./cli-context.ts";
import type { FormatOptions } from "./client-command.ts";
import { duration } from "./option-parsers.ts";

/** Options of `strata token create`. */
export interface TokenOptions extends FormatOptions {
  /** Milliseconds from now. */
  readonly expires?: number;
  readonly label?: string;
}

const CENTURY_MS = 36_500 * 86_400_000;
const load = () => import("../access/run-token.ts");

/** Adds `strata token`. */
export function addTokenCommand(program: Command, context: CliContext): void {
  const token = program
    .command("token")
    .summary("create, list and revoke tokens")
    .description("Creates, lists and revokes tokens. A token has the rights of its user.")
    .addHelpText("after", examples(["token create billing > billing.token", "token list"]));
  addSubcommand(
    token,
    "create [user]",
    "Creates a token, by default your own, and prints it once.",
    examples([
      "token create billing --expires 90d --label deploy > billing.token",
      "token create --user ops --expires 8h",
    ]),
  )
    .option("--expires <duration>", "as in 8h or 90d; default: never", duration(CENTURY_MS))
    .option("--label <text>", "what it is for")
    .action(async (user: string | undefined, options: TokenOptions) =>
      (await load()).createToken(user, options, context),
    );
  addSubcommand(
    token,
    "list [user]",
    "Lists the tokens of a user, or all that you may see.",
    examples(["token list", "token list billing -o json"]),
  ).action(async (user: string | undefined, options: FormatOptions) =>
    (await load()).listTokens(user, options, context),
  );
  addSubcommand(
    token,
    "revoke <id>",
    "Revokes a token, and ends the connections that use it.",
    examples(["token revoke 7f3a9c01d24be658"]),
  ).action(async (id: string, options: FormatOptions) =>
    (await load()).revokeToken(id, options, context),
  );
}
