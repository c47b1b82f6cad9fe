import { SUBCODE } from "@stratalog/base";

/** The words of grpc-js for a failed connection, with its reason. */
const NO_CONNECTION =
  /^No connection established\. Last error: ([^]*?)(?: \(\d{4}-[^)]*\))?(?:\.? Resolution note: [^]*)?$/;

/** Plain words for the reasons of a failed connection. */
const REASONS: readonly (readonly [pattern: RegExp, words: string, subcode?: string])[] = [
  [/wrong version number/i, "it does not speak TLS"],
  [
    /certificate|self.signed|unable to verify|altname/i,
    "its certificate is not trusted",
    SUBCODE.untrustedCertificate,
  ],
  [
    /Failed to connect|Protocol error/,
    "it hangs up: no port for clients, or one with TLS",
    SUBCODE.hungUp,
  ],
  [/^undefined$/, "no connection yet"],
];

/** Says in plain words why a call got no answer, for an error message of grpc-js. */
export function failureText(text: string): string {
  if (text.startsWith("Deadline exceeded")) return "no answer in time";
  const reason = NO_CONNECTION.exec(text)?.[1];
  if (reason === undefined) return text;
  const known = REASONS.find(([pattern]) => pattern.test(reason))?.[1];
  // The error code of the operating system, such as ECONNREFUSED.
  return known ?? /\bE[A-Z]{4,}\b/.exec(reason)?.[0] ?? reason.trim();
}

/** The `details.subcode` for an error message of grpc-js, if it has one. */
export function failureSubcode(text: string): string | undefined {
  const said = NO_CONNECTION.exec(text)?.[1];
  return said === undefined ? undefined : REASONS.find(([pattern]) => pattern.test(said))?.[2];
}
