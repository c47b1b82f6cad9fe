import { ANONYMOUS_USER } from "@stratalog/access";
import { CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";

/** Advice for errors whose message has none. */
const ADVICE: Partial<Record<ErrorCode, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION: "`strata topic list` shows the topics",
  UNKNOWN_BROKER: "`strata cluster status` shows the brokers",
  REASSIGNMENT_IN_PROGRESS: "`strata cluster repairs` shows its progress",
  GROUP_NOT_FOUND: "`strata group list` shows the groups",
  TRANSACTION_NOT_FOUND: "`strata transaction list --all` shows the ids",
  QUEUE_NOT_FOUND: "`strata queue list` shows the queues",
  QUEUE_ALREADY_EXISTS: "`strata queue describe` shows it",
  QUEUE_FULL: "`strata queue peek` shows what that job is waiting for",
  USER_NOT_FOUND: "`strata user list` shows the users",
  TOKEN_NOT_FOUND: "`strata token list` shows the ids",
  ACCESS_DENIED: "an administrator can grant the permission with `strata access grant`",
  BROKER_NOT_AVAILABLE: "start a cluster with `strata dev`, or select one with --brokers",
  REQUEST_TIMED_OUT: "`strata cluster status` shows which brokers respond",
  TOPIC_ALREADY_EXISTS: "`strata topic describe` shows it",
  MESSAGE_TOO_LARGE: "raise the limit with `strata topic alter --set max.message.bytes=...`",
  WRONG_EXPECTED_REVISION: "`strata stream read` shows what was appended meanwhile",
  WRONG_PARTITION: "omit --partition, or add --repartition if you use --json",
  INDEX_NOT_READY: "`strata topic describe` shows its progress",
  MESSAGE_ID_CONFLICT: "`strata stream read --json` shows the ids, in the header message.id",
};

/** Advice by `details.subcode`, which goes before that of the code. */
const ADVICE_BY_SUBCODE = new Map<unknown, string>([
  [SUBCODE.topicNotStored, "`strata log inspect` shows what the directory contains"],
  [SUBCODE.untrustedCertificate, "pass the CA certificate with --tls-ca"],
  [SUBCODE.hungUp, "add --tls if the cluster uses TLS, or check --brokers"],
  [SUBCODE.tooManyConnections, "the broker's log names the addresses that it refuses"],
  [SUBCODE.silentBroker, "`strata cluster status` shows the state of each broker"],
  [SUBCODE.brokerSetting, "`strata broker --settings` lists them all"],
  [SUBCODE.unencryptedLogIn, "add --tls, or allow it with --auth-insecure"],
  [SUBCODE.noLogIn, "authenticate with --user or --token-file"],
  [SUBCODE.settingMissing, "set it with `strata topic alter --set`"],
  [SUBCODE.directoryRefused, "choose a directory that this user can create and write to"],
]);

/** Advice by `details.certificateProblem`. It replaces the others, also where it is undefined. */
const ADVICE_BY_CERTIFICATE_PROBLEM = new Map<unknown, string | undefined>([
  ["expired", undefined],
  ["not-yet-valid", undefined],
  ["wrong-name", "pass the certificate's name with --tls-server-name"],
  ["client-missing", "pass them with --tls-cert and --tls-key"],
  ["client-expired", "pass a valid certificate with --tls-cert"],
  ["client-refused", "pass another certificate with --tls-cert"],
]);

/**
 * An error as one line: code, message, advice. An INTERNAL error includes its stack. `strata` is
 * the command that starts this program in the user's folder.
 */
export function errorLine(error: unknown, strata = "strata"): string {
  const coded = CodedError.from(error);
  if (coded.code === "INTERNAL") {
    const origin = coded.cause ?? coded;
    const stack = origin instanceof Error ? (origin.stack ?? origin.message) : coded.message;
    return `strata: INTERNAL: ${stack}`;
  }
  const { message } = coded;
  const advice = adviceFor(coded);
  const line = `strata: ${coded.code}: ${message}${advice === undefined ? "" : ` (${advice})`}`;
  const label = coded.details["clusterLabel"];
  const gap = line.includes("\n") ? "\n" : " ";
  const where = typeof label === "string" ? `${gap}[${label}]` : "";
  return (line + where).replaceAll("`strata ", `\`${strata} `);
}

function adviceFor({ code, message, details }: CodedError): string | undefined {
  if (details["subcode"] === SUBCODE.ofImport || details["isOfStore"] === true) return undefined;
  // This error has the subcode of a missing setting only so that the SDK asks again.
  if (details["isImporting"] === true) return undefined;
  if (details["isRestorable"] === true) return undefined;
  const problem = details["certificateProblem"];
  if (ADVICE_BY_CERTIFICATE_PROBLEM.has(problem)) return ADVICE_BY_CERTIFICATE_PROBLEM.get(problem);
  const isAnonymous = code === "ACCESS_DENIED" && details["user"] === ANONYMOUS_USER;
  const subcode = isAnonymous ? SUBCODE.noLogIn : details["subcode"];
  const advice = ADVICE_BY_SUBCODE.get(subcode) ?? ADVICE[code];
  const command = advice?.split("`")[1];
  // Some messages contain the command already.
  return command !== undefined && message.includes(command) ? undefined : advice;
}
