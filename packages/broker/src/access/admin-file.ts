import { checkUser, newUser, type Verifier, verifierShape } from "@stratalog/access";
import { CodedError, decodeJson, encodeUtf8, shape } from "@stratalog/base";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";

const fileShape = shape.exact({
  name: shape.text,
  verifiers: shape.list(verifierShape),
  mode: shape.optional(shape.oneOf(["report", "enforce"])),
  recover: shape.optional(shape.flag),
});

/** The content of `access.admin.file`, or what a password stands for. */
export interface AdminFile {
  /** The setting that names the file, for the log. */
  readonly setting: string;
  readonly name: string;
  readonly verifiers: readonly Verifier[];
  /** The mode that a new or open cluster gets. */
  readonly mode: "report" | "enforce";
  /** Whether to restore this administrator in a cluster that has users. */
  readonly recover: boolean;
}

/** Undefined without the setting. Throws INVALID_CONFIG, which quotes no value of the file. */
export function readAdminFile(
  environment: Pick<Environment, "readTextFile">,
  { access: { adminFile: path } }: BrokerConfig,
): AdminFile | undefined {
  if (path === undefined) return undefined;
  const invalid = (why: string): CodedError =>
    new CodedError(
      "INVALID_CONFIG",
      `access.admin.file ${path} is not in the format that \`strata user hash\` prints: ${why}`,
    );
  const decoded = decodeJson(
    encodeUtf8(environment.readTextFile(path, "access.admin.file")),
    fileShape,
  );
  if (!decoded.ok) throw invalid(decoded.reason);
  const { name, verifiers, mode = "enforce", recover = false } = decoded.value;
  if (verifiers.length === 0)
    throw invalid("it has no verifier, so its user could not authenticate");
  if (new Set(verifiers.map(({ mechanism }) => mechanism)).size < verifiers.length) {
    throw invalid("it has two verifiers for one mechanism");
  }
  const problem = checkUser({ ...newUser(name, 0), verifiers });
  if (problem !== undefined) throw invalid(problem);
  return { setting: "access.admin.file", name, verifiers, mode, recover };
}
