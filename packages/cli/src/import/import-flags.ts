import { CodedError } from "@stratalog/base";
import type { SourceOptions } from "@stratalog/kafka-import";
import { askSecret, readSecret } from "../shared/secret-input.ts";
import type { FormatOptions } from "../shared/client-command.ts";
import { readTls } from "../shared/tls-options.ts";

type LogIn = NonNullable<SourceOptions["logIn"]>;

/** The flags of `strata import kafka`. None takes a secret. */
export interface ImportFlags extends FormatOptions {
  readonly topics?: readonly string[];
  readonly exclude?: readonly string[];
  readonly excludeGroups?: readonly string[];
  readonly allowHiddenGroups?: boolean;
  readonly replicationFactor?: number;
  readonly emptyEnd?: readonly string[];
  readonly follow?: boolean;
  readonly proveFirst?: boolean;
  readonly still?: number;
  readonly from: string;
  readonly fromTls?: boolean;
  readonly fromTlsCa?: string;
  readonly fromTlsCert?: string;
  readonly fromTlsKey?: string;
  readonly fromTlsServerName?: string;
  readonly fromUser?: string;
  readonly fromPasswordFile?: string;
  readonly fromMechanism?: LogIn["mechanism"];
  readonly fromAuthInsecure?: boolean;
}

/** How to reach the source. Errors: INVALID_CONFIG. */
export async function readSource(flags: ImportFlags): Promise<SourceOptions> {
  const tls = await readTls({
    tls: flags.fromTls,
    tlsCa: flags.fromTlsCa,
    tlsCert: flags.fromTlsCert,
    tlsKey: flags.fromTlsKey,
    tlsServerName: flags.fromTlsServerName,
  });
  const logIn = await readLogIn(flags);
  return { brokers: flags.from.split(","), tls, logIn, isInsecure: flags.fromAuthInsecure };
}

async function readLogIn(flags: ImportFlags): Promise<LogIn | undefined> {
  const { fromUser: user, fromPasswordFile: file, fromMechanism } = flags;
  const variable = process.env["STRATALOG_FROM_PASSWORD"] || undefined;
  if (user === undefined) {
    if ((file ?? fromMechanism ?? variable) === undefined) return undefined;
    throw new CodedError("INVALID_CONFIG", "authentication at the source needs --from-user");
  }
  const password =
    file === undefined
      ? (variable ?? (await askSecret(`Password of ${user} at the source: `)))
      : await readSecret(file, "--from-password-file");
  if (password !== "") return { mechanism: fromMechanism ?? "SCRAM-SHA-512", user, password };
  const advice = "give --from-password-file, or set STRATALOG_FROM_PASSWORD";
  throw new CodedError("INVALID_CONFIG", `--from-user needs a password: ${advice}`);
}
