import { ANONYMOUS_USER } from "@stratalog/access";
import { CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";

/** Advice for errors whose message has none. */
const ADVICE: Partial<Record<ErrorCode, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION: "`strata topic list` shows the topics",
  UNKNOWN_BROKER: "`strata cluster status` shows the brokers",
  REASSIGNMENT_IN_PROGRESS: "`strata cluster repairs` shows how far it is",
  GROUP_NOT_FOUND: "`strata group list` shows the groups",
  TRANSACTION_NOT_FOUND: "`strata transaction list --all` shows the ids",
  QUEUE_NOT_FOUND: "`strata queue list` shows the queues",
  QUEUE_ALREADY_EXISTS: "`strata queue describe` shows it",
  QUEUE_FULL: "`strata queue peek` shows what that job waits for",
  USER_NOT_FOUND: "`strata user list` shows the users",
  TOKEN_NOT_FOUND: "`strata token list` shows the ids",
  ACCESS_DENIED: "an administrator gives rights by `strata access grant`",
  BROKER_NOT_AVAILABLE: "`strata dev` starts one; --brokers names another",
  REQUEST_TIMED_OUT: "`strata cluster status` shows which brokers answer",
  TOPIC_ALREADY_EXISTS: "`strata topic describe` shows it",
  MESSAGE_TOO_LARGE: "`strata topic alter --set max.message.bytes=...` lets a topic take more",
  WRONG_EXPECTED_REVISION: "`strata stream read` shows what was appended meanwhile",
  WRONG_PARTITION: "leave out --partition; with --json, give --repartition",
  INDEX_NOT_READY: "`strata topic describe` shows how far it is",
  MESSAGE_ID_CONFLICT: "`strata stream read --json` shows the ids, in the header message.id",
};

/** Advice by `details.subcode`, which goes before that of the code. */
const ADVICE_BY_SUBCODE = new Map<unknown, string>([
  [SUBCODE.topicNotStored, "`strata log inspect` shows what it has"],
  [SUBCODE.untrustedCertificate, "--tls-ca names whom to trust"],
  [SUBCODE.hungUp, "--tls encrypts; --brokers names another cluster"],
  [SUBCODE.silentBroker, "`strata cluster status` shows who takes part"],
  [SUBCODE.brokerSetting, "`strata broker --settings` lists them all"],
  [SUBCODE.unencryptedLogIn, "here --tls, or --auth-insecure"],
  [SUBCODE.noLogIn, "--user or --token-file logs in"],
  [SUBCODE.settingMissing, "`strata topic alter --set` does that"],
  [SUBCODE.directoryRefused, "choose one that this user may create and write to"],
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
  return line.replaceAll("`strata ", `\`${strata} `);
}

function adviceFor({ code, message, details }: CodedError): string | undefined {
  if (details["subcode"] === SUBCODE.ofImport) return undefined;
  const isAnonymous = code === "ACCESS_DENIED" && details["user"] === ANONYMOUS_USER;
  const subcode = isAnonymous ? SUBCODE.noLogIn : details["subcode"];
  const advice = ADVICE_BY_SUBCODE.get(subcode) ?? ADVICE[code];
  const command = advice?.split("`")[1];
  // Some messages contain the command already.
  return command !== undefined && message.includes(command) ? undefined : advice;
}
