import { CodedError, type ErrorCode } from "@stratalog/base";

/** Advice for errors whose message has none. */
const ADVICE: Partial<Record<ErrorCode, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION: "`strata topic list` shows the topics",
  UNKNOWN_BROKER: "`strata cluster status` shows the brokers",
  REASSIGNMENT_IN_PROGRESS: "`strata cluster repairs` shows how far it is",
  GROUP_NOT_FOUND: "`strata group list` shows the groups",
  USER_NOT_FOUND: "`strata user list` shows the users",
  TOKEN_NOT_FOUND: "`strata token list` shows the ids",
  ACCESS_DENIED: "an administrator gives rights by `strata access grant`",
  BROKER_NOT_AVAILABLE: "`strata dev` starts one; --brokers names another",
  REQUEST_TIMED_OUT: "`strata cluster status` shows which brokers answer",
  TOPIC_ALREADY_EXISTS: "`strata topic describe` shows it",
  MESSAGE_TOO_LARGE: "`strata topic alter --set max.message.bytes=...` lets a topic take more",
};

/** Advice that depends on the message. */
const ADVICE_BY_MESSAGE: readonly (readonly [ErrorCode, RegExp, string])[] = [
  ["UNKNOWN_TOPIC_OR_PARTITION", /has nothing of/, "`strata log inspect` shows what it has"],
  ["BROKER_NOT_AVAILABLE", /certificate is not trusted/, "--tls-ca names whom to trust"],
  ["BROKER_NOT_AVAILABLE", /or one with TLS/, "--tls encrypts; --brokers names another cluster"],
  ["BROKER_NOT_AVAILABLE", /^broker \d+ does/, "`strata cluster status` shows who takes part"],
  ["INVALID_CONFIG", /configuration key|; it must be/, "`strata broker --settings` lists them all"],
  ["INVALID_CONFIG", /auth\.insecure/, "here --tls, or --auth-insecure"],
  ["AUTHENTICATION_FAILED", /auth\.insecure/, "here --tls, or --auth-insecure"],
  ["AUTHENTICATION_FAILED", /requires a log-in/, "--user or --token-file logs in"],
  ["ACCESS_DENIED", /^user anonymous /, "--user or --token-file logs in"],
  ["DIRECTORY_UNUSABLE", /cannot be used/, "choose one that this user may create and write to"],
];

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
  const advice = adviceFor(coded.code, message);
  const line = `strata: ${coded.code}: ${message}${advice === undefined ? "" : ` (${advice})`}`;
  return line.replaceAll("`strata ", `\`${strata} `);
}

function adviceFor(code: ErrorCode, message: string): string | undefined {
  const found = ADVICE_BY_MESSAGE.find(([of, pattern]) => of === code && pattern.test(message));
  const advice = found?.[2] ?? ADVICE[code];
  const command = advice?.split("`")[1];
  // Some messages contain the command already.
  return command !== undefined && message.includes(command) ? undefined : advice;
}
