import { CodedError } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";

/** What a broker says about itself. */
export type Responder = Pick<GetMetadataResponse, "brokerId" | "relays" | "relayObstacle">;

/** An address through which a client may reach the brokers, and who has responded there. */
export interface KnownEntry {
  readonly address: string;
  readonly identity: Responder;
}

/** Why an entry does not relay, and how to change that. */
export function obstacleText({ address, identity }: KnownEntry): string {
  return `${address} does not relay calls to other brokers: ${identity.relayObstacle}`;
}

/** The failure at an advertised address, with the reason why there is no way around it. */
export function withObstacle(error: CodedError, relayObstacle: string): CodedError {
  const { code, message, details, cause } = error;
  const options = { details: { ...details, relayObstacle }, cause };
  return new CodedError(code, `${message}; ${relayObstacle}`, options);
}

/** The error of a client that may only use entries, if they do not relay. */
export function noRelayError(entry: KnownEntry): CodedError {
  const relayObstacle = obstacleText(entry);
  const message = `the route is set to "entry", but ${relayObstacle}`;
  return new CodedError("INVALID_CONFIG", message, { details: { relayObstacle } });
}

/** What the client logs when it first avoids an advertised address. */
export function detourText(
  broker: { readonly brokerId: number; readonly address: string; readonly problem: string },
  entry: { readonly address: string; readonly relays: boolean },
): string {
  const { brokerId, address, problem } = broker;
  const way = entry.relays ? `calls are relayed through` : "the client uses";
  return (
    `broker ${brokerId} cannot be reached at its advertised address ${address} (${problem}), ` +
    `so ${way} ${entry.address}. If that is intended, set the option route to "entry"`
  );
}
