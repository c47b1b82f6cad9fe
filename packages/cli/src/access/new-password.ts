import { randomBytes } from "node:crypto";
import { CodedError } from "@stratalog/base";
import type { AccessAdmin } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import type { FormatOptions } from "../shared/client-command.ts";
import { printResult, useAccess } from "./access-run.ts";
import { askSecret, readSecret } from "../shared/secret-input.ts";

const GENERATED_BYTES = 16;

/** A change that gives a user a password. */
interface PasswordChange {
  readonly name: string;
  /** The password is undefined with `--certificate`. */
  readonly store: (access: AccessAdmin, password: string | undefined) => Promise<void>;
  readonly doneText: string;
}

/** Options of the commands that set a password. Without any, one is generated. */
export interface NewPasswordOptions extends FormatOptions {
  readonly newPasswordFile?: string;
  readonly ask?: boolean;
  /** The user gets no password. */
  readonly certificate?: boolean;
}

/** A password from a file or the terminal, or else a random one. */
export async function newPassword(
  name: string,
  { newPasswordFile, ask }: NewPasswordOptions,
): Promise<{ readonly password: string; readonly isGenerated: boolean }> {
  if (newPasswordFile !== undefined) {
    return {
      password: await readSecret(newPasswordFile, "--new-password-file"),
      isGenerated: false,
    };
  }
  if (ask === true) return { password: await askTwice(name), isGenerated: false };
  return { password: randomBytes(GENERATED_BYTES).toString("hex"), isGenerated: true };
}

async function askTwice(name: string): Promise<string> {
  const password = await askSecret(`New password of ${name}: `);
  if (password === "")
    throw new CodedError("INVALID_REQUEST", "no password was entered at a terminal");
  if (password === (await askSecret("Repeat the password: "))) return password;
  throw new CodedError("INVALID_REQUEST", "the two passwords differ; nothing was changed");
}

/** Makes the change. A generated password is alone on standard output, so `>` can save it. */
export async function storePassword(
  options: NewPasswordOptions,
  context: CliContext,
  { name, store, doneText }: PasswordChange,
): Promise<void> {
  await useAccess(options, async (access) => {
    const chosen = options.certificate === true ? undefined : await newPassword(name, options);
    if (chosen?.isGenerated !== true) {
      await store(access, chosen?.password);
      return printResult(context, options, { name }, [doneText]);
    }
    const { password } = chosen;
    const show = (text: string): void => {
      context.output.note(`${text}; the password is shown only now`);
      printResult(context, options, { name, password }, [password]);
    };
    await store(access, password).catch((error: unknown) => {
      // The cluster may have the password, and losing it could lock the only administrator out.
      if (CodedError.from(error).outcomeUnknown) show("the change may have been made");
      throw error;
    });
    show(doneText);
  });
}
