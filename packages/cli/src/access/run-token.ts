import { CodedError, machineClock } from "@stratalog/base";
import type { CliContext } from "../shared/cli-context.ts";
import { type DryRunFlag, type FormatOptions, printOutput } from "../shared/client-command.ts";
import { printChange, printResult, timeText, useAccess } from "./access-run.ts";
import { unlessDenied } from "./unless-denied.ts";

/** Options of `strata token create`. */
export interface TokenOptions extends FormatOptions {
  /** Milliseconds from now. */
  readonly expires?: number;
  readonly label?: string;
}

/** Runs `strata token create`. The token is alone on standard output, so `>` can save it. */
export async function createToken(
  name: string | undefined,
  options: TokenOptions,
  context: CliContext,
): Promise<void> {
  const { label, expires: lifetimeMs } = options;
  // An unset variable in a script must not give the administrator's own token.
  if (name === "") throw new CodedError("INVALID_REQUEST", "the user's name is empty");
  const created = await useAccess(options, async (access) => {
    const user = name ?? (await access.describe({ signal: context.signal })).user;
    return {
      user,
      ...(await access.createToken({ user, label, lifetimeMs }, { signal: context.signal })),
    };
  });
  const { id, user, expiresMs, token } = created;
  context.output.note(
    `token ${id} of ${user}, expires ${expiryText(expiresMs)}; it is shown only now`,
  );
  printResult(context, options, created, [token]);
}

/** Runs `strata token list`. Without a name, administrators see all tokens and others their own. */
export async function listTokens(
  name: string | undefined,
  options: FormatOptions,
  context: CliContext,
): Promise<void> {
  const users = await useAccess(options, async (access) => {
    const all =
      name === undefined
        ? await unlessDenied(access.listUsers({ signal: context.signal }))
        : undefined;
    if (all !== undefined) return all;
    const user = await access.describeUser(name, { signal: context.signal });
    if (name === undefined) {
      context.output.note(
        `strata: the list has only the tokens of user ${user.name}, who is no administrator`,
      );
    }
    return [user];
  });
  const tokens = users.flatMap((user) =>
    user.tokens.map((token) => ({ user: user.name, ...token })),
  );
  await printOutput(context, options, {
    json: tokens,
    headings: ["id", "user", "created", "expires", "label"],
    rows: tokens.map(({ id, user, createdMs, expiresMs, label }) => [
      id,
      user,
      timeText(createdMs),
      expiryText(expiresMs),
      label,
    ]),
  });
}

/** Runs `strata token revoke`. */
export async function revokeToken(
  id: string,
  options: FormatOptions & DryRunFlag,
  context: CliContext,
): Promise<void> {
  const { dryRun = false } = options;
  await useAccess(options, (access) => access.revokeToken(id, { signal: context.signal, dryRun }));
  printChange(context, options, { id, state: dryRun ? "dry-run" : "revoked" }, [
    `${dryRun ? "would revoke" : "revoked"} token ${id}`,
  ]);
}

function expiryText(expiresMs: number | undefined): string {
  if (expiresMs === undefined) return "never";
  return timeText(expiresMs) + (expiresMs <= machineClock.wallMs() ? " (expired)" : "");
}
