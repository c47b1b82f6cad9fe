import { CodedError } from "@stratalog/base";

/** The refusal of a call or an option that the cluster is too old for. */
export function needsLevel(level: number, what: string, cause?: CodedError): CodedError {
  const message =
    `${what} needs feature level ${level}: upgrade every broker to 0.${level}.0 or later, then run ` +
    "`strata cluster upgrade finish`";
  return new CodedError("UNSUPPORTED_VERSION", message, cause && { cause });
}
