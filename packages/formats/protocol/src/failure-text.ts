import { SUBCODE } from "@stratalog/base";

/** The words of grpc-js for a failed connection, with its reason. */
const NO_CONNECTION =
  /^No connection established\. Last error: ([^]*?)(?: \(\d{4}-[^)]*\))?(?:\.? Resolution note: [^]*)?$/;

/** The `details` of an error, for a failure that a client's options can fix. */
export interface FailureDetails {
  readonly subcode?: string;
  readonly certificateProblem?: string;
}

type Reason = readonly [pattern: RegExp, words: string, details?: FailureDetails];

function untrusted(certificateProblem: string): FailureDetails {
  return { subcode: SUBCODE.untrustedCertificate, certificateProblem };
}

/**
 * Plain words for the reasons of a failed connection. A TLS alert comes from the other side, so it
 * is about the client's certificate.
 */
const REASONS: readonly Reason[] = [
  [/wrong version number/i, "it does not speak TLS"],
  [/alert certificate required/, "it requires a client certificate", untrusted("client-missing")],
  [
    /alert certificate expired/,
    "it refuses this client's certificate, which has expired",
    untrusted("client-expired"),
  ],
  [
    /alert unknown ca/,
    "it refuses this client's certificate",
    { subcode: SUBCODE.hungUp, certificateProblem: "client-refused" },
  ],
  [
    /alert (?:\w+ )?certificate/,
    "it refuses this client's certificate",
    untrusted("client-refused"),
  ],
  [/certificate has expired/, "its certificate has expired", untrusted("expired")],
  [/certificate is not yet valid/, "its certificate is not valid yet", untrusted("not-yet-valid")],
  [/altname/i, "its certificate is for another host name", untrusted("wrong-name")],
  [
    /self.signed|unable to (?:verify|get)|certificate signature failure/i,
    "its certificate is not trusted, because its CA is unknown",
    untrusted("unknown-ca"),
  ],
  [/certificate/i, "its certificate is not trusted", untrusted("other")],
  [
    /Failed to connect|Protocol error/,
    "it hangs up: no port for clients, or one with TLS",
    { subcode: SUBCODE.hungUp },
  ],
  [/^undefined$/, "no connection yet"],
];

/** In TLS 1.3, the alert about a client's certificate comes when the client is already connected. */
function reasonIn(text: string): string | undefined {
  return NO_CONNECTION.exec(text)?.[1] ?? (/SSL routines.* alert /.test(text) ? text : undefined);
}

/** Says in plain words why a call got no answer, for an error message of grpc-js. */
export function failureText(text: string): string {
  if (text.startsWith("Deadline exceeded")) return "no answer in time";
  const reason = reasonIn(text);
  if (reason === undefined) return text;
  const known = REASONS.find(([pattern]) => pattern.test(reason))?.[1];
  // The error code of the operating system, such as ECONNREFUSED.
  return known ?? /\bE[A-Z]{4,}\b/.exec(reason)?.[0] ?? reason.trim();
}

/** The `details` for an error message of grpc-js. */
export function failureDetails(text: string): FailureDetails {
  const said = reasonIn(text);
  return (said && REASONS.find(([pattern]) => pattern.test(said))?.[2]) || {};
}
