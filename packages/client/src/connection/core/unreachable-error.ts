import { CodedError, messageOf, SUBCODE } from "@stratalog/base";
import { isForeign } from "./foreign-address.ts";

/** Subcodes that the error of all brokers takes over from one, the more telling first. */
const TELLING_SUBCODES = [
  SUBCODE.otherCluster,
  SUBCODE.untrustedCertificate,
  SUBCODE.tooManyConnections,
  SUBCODE.hungUp,
];

/** What to do, by `details.certificateProblem`. */
const CERTIFICATE_ADVICE = new Map<unknown, string>([
  ["expired", "Renew the broker's certificate or its CA, or correct this machine's clock."],
  ["not-yet-valid", "Is this machine's clock right?"],
  ["wrong-name", "Or connect by a name that is in the certificate."],
  ["unknown-ca", "Set tls.ca to the certificate of the CA that has signed it."],
  ["client-missing", "Set tls.cert and tls.key."],
  ["client-expired", "Renew tls.cert, or correct this machine's clock."],
  ["client-refused", "Is this a client port that trusts the CA of tls.cert? See the broker's log."],
]);

/** Shortens an error message to the operating system's error code, where it has one. */
export function brief(error: CodedError): string {
  const message = error.message.replace(`; ${error.details["relayObstacle"]}`, "");
  if (error.details["certificateProblem"] === "wrong-name") return `${message}: set tls.serverName`;
  return /\bE[A-Z]{4,}\b/.exec(message)?.[0] ?? message;
}

/** Whether a call has not got a response from the client's cluster. */
export function isUnreachable(error: CodedError): boolean {
  return ["BROKER_NOT_AVAILABLE", "REQUEST_TIMED_OUT"].includes(error.code) || isForeign(error);
}

/** Only the transport's own errors have a cause, and this code then means a failed dial. */
export function isFailedDial({ code, cause }: CodedError): boolean {
  return code === "BROKER_NOT_AVAILABLE" && cause !== undefined;
}

/** Why the client closes a socket that a load balancer has given to a frozen broker. */
export const NEVER_GREETED = "the broker has not responded on this connection";

/** Whether only the call's socket is to blame. grpc-js passes on nothing but an error's text. */
export function wasNeverGreeted({ cause }: CodedError): boolean {
  return messageOf(cause).includes(NEVER_GREETED);
}

/** Whether a broker has refused a connection because of one of its limits. */
export function isOverConnectionLimit(error: CodedError | undefined): boolean {
  return error?.details["subcode"] === SUBCODE.tooManyConnections;
}

/** Whether a user's quota of connections is used up. Only the message tells it from other quotas. */
export function isOverQuotaOfConnections({ code, message }: CodedError): boolean {
  return code === "THROTTLED" && /quota of \d+ connections/.test(message);
}

/** What the client logs while a refusal makes it wait. */
export function refusalText(error: CodedError): string {
  if (!isOverQuotaOfConnections(error)) return error.message;
  return `${error.message}. Close clients that are not needed, or raise that quota.`;
}

/** Whether a call or stream was refused before it got to its broker, and so had no effect. */
export function wasTurnedAway(error: CodedError): boolean {
  return isOverConnectionLimit(error) || error.details["subcode"] === SUBCODE.notRelayed;
}

function isFromProxy({ details }: CodedError): boolean {
  return details["subcode"] === SUBCODE.httpStatus;
}

function adviceFor(failures: readonly CodedError[]): string {
  if (failures.some(isOverConnectionLimit)) {
    return "Close clients that are not needed, or raise that limit on the brokers.";
  }
  if (failures.some(isFromProxy)) return "Does that proxy reach the brokers' client ports?";
  return failures.some(({ code }) => code === "REQUEST_TIMED_OUT")
    ? "Is a machine overloaded, or does the network drop the traffic to these addresses?"
    : "Is the cluster running, and are these its client addresses?";
}

/** What the client logs while it waits for one broker. `place` is, for example, "at host:9105". */
export function brokerWaitText(
  brokerId: number,
  { place, obstacle }: { readonly place: string; readonly obstacle: string | undefined },
  reason: CodedError | "silence",
): string {
  const broker = `broker ${brokerId} ${place}`;
  const error = reason === "silence" ? new CodedError("REQUEST_TIMED_OUT", reason) : reason;
  if (isOverConnectionLimit(error)) return `${broker} has ${error.message}. ${adviceFor([error])}`;
  if (error.code === "THROTTLED") return `${broker} refuses the client: ${refusalText(error)}`;
  if (isForeign(error)) return `cannot reach broker ${brokerId}: ${error.message}`;
  if (isFromProxy(error)) return `${broker} is not reached: ${error.message}`;
  const advice = CERTIFICATE_ADVICE.get(error.details["certificateProblem"]);
  if (advice !== undefined) return `${broker} is not reached: ${brief(error)}. ${advice}`;
  const load = error.code === "REQUEST_TIMED_OUT" ? "is it overloaded, and " : "";
  const question = `${load}can this machine reach that address?`;
  const text = `no response yet from ${broker} (${brief(error)}): ${question}`;
  return obstacle === undefined ? text : `${text} ${obstacle}`;
}

/** The error of a call that no broker answered, from the failure at each address. */
export function unreachableError(failures: ReadonlyMap<string, CodedError>): CodedError {
  const listed = [...failures].map(([address, error]) => `${address} (${brief(error)})`);
  const subcodes = [...failures.values()].map(({ details }) => details["subcode"]);
  const subcode = TELLING_SUBCODES.find((each) => subcodes.includes(each));
  const telling = [...failures.values()][subcodes.indexOf(subcode)];
  const certificateProblem = telling?.details["certificateProblem"];
  const advice = CERTIFICATE_ADVICE.get(certificateProblem) ?? adviceFor([...failures.values()]);
  return new CodedError(
    "BROKER_NOT_AVAILABLE",
    `no broker answered: ${listed.join(", ")}. ${advice}`,
    {
      details: {
        ...(subcode && { subcode }),
        ...(certificateProblem !== undefined && { certificateProblem }),
      },
    },
  );
}
