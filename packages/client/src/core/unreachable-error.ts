import { CodedError, SUBCODE } from "@stratalog/base";

/** Subcodes that the error of all brokers takes over from one, the more telling first. */
const TELLING_SUBCODES = [SUBCODE.untrustedCertificate, SUBCODE.tooManyConnections, SUBCODE.hungUp];

/** Shortens an error message to the operating system's error code, where it has one. */
export function brief(message: string): string {
  return /\bE[A-Z]{4,}\b/.exec(message)?.[0] ?? message;
}

/** The error of a call that no broker answered, from the failure at each address. */
export function unreachableError(failures: ReadonlyMap<string, CodedError>): CodedError {
  const listed = [...failures].map(([address, { message }]) => `${address} (${brief(message)})`);
  const subcodes = [...failures.values()].map(({ details }) => details["subcode"]);
  const subcode = TELLING_SUBCODES.find((each) => subcodes.includes(each));
  const advice =
    subcode === SUBCODE.tooManyConnections
      ? "Close clients that are not needed, or raise that limit on the brokers."
      : "Is the cluster running, and are these its client addresses?";
  return new CodedError(
    "BROKER_NOT_AVAILABLE",
    `no broker answered: ${listed.join(", ")}. ${advice}`,
    { details: subcode === undefined ? {} : { subcode } },
  );
}
