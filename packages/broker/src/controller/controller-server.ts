import {
  type BrokerId,
  CodedError,
  decodeJson,
  encodeJson,
  replicaIdentity,
} from "@stratalog/base";
import { controllerCommandShape } from "@stratalog/metadata";
import type { ControllerReplica } from "./metadata-machine.ts";
import type { Calls } from "./peer-calls.ts";

/** Peer call that carries a command to the controller. */
export const CONTROLLER_SUBMIT = "controller.submit";
/**
 * Peer call that relays a command through another voter, for a broker that cannot reach the
 * controller.
 */
export const CONTROLLER_RELAY = "controller.relay";

const RELAY_TIMEOUT_MS = 3_000;

/**
 * Accepts commands from other brokers. `current` returns this broker's replica of the controller,
 * or undefined while it has none.
 */
export function serveController(calls: Calls, current: () => ControllerReplica | undefined): void {
  calls.handle(CONTROLLER_SUBMIT, (_from, body) => {
    const replica = current();
    return replica === undefined ? Promise.reject(notVoter()) : submit(replica, body);
  });
  calls.handle(CONTROLLER_RELAY, (_from, body) => {
    const replica = current();
    if (replica === undefined) return Promise.reject(notVoter());
    const leader = controllerOf(replica);
    // With no known leader, the local replica rejects the command with NOT_CONTROLLER.
    if (replica.isLeader || leader === undefined) return submit(replica, body);
    return calls.call(leader, CONTROLLER_SUBMIT, body, { timeoutMs: RELAY_TIMEOUT_MS });
  });
}

/** The answer of a broker without a replica to a call for the controller. */
export function notVoter(): CodedError {
  return new CodedError("NOT_CONTROLLER", "this broker does not vote on the controller");
}

async function submit(replica: ControllerReplica, body: Uint8Array): Promise<Uint8Array> {
  const command = decodeJson(body, controllerCommandShape);
  if (!command.ok) {
    throw new CodedError("INVALID_REQUEST", `${CONTROLLER_SUBMIT}: ${command.reason}`);
  }
  try {
    return encodeJson(await replica.submit(command.value));
  } catch (error) {
    throw asControllerError(error, replica);
  }
}

/** The current controller, as far as this replica knows. */
function controllerOf({ role }: ControllerReplica): BrokerId | undefined {
  return role.leader === undefined ? undefined : replicaIdentity(role.leader).brokerId;
}

/**
 * Turns NOT_LEADER of the controller's group into NOT_CONTROLLER, with the controller's id if
 * known.
 */
export function asControllerError(error: unknown, replica: ControllerReplica): CodedError {
  const coded = CodedError.from(error);
  if (coded.code !== "NOT_LEADER") return coded;
  const leader = controllerOf(replica);
  const details = leader === undefined ? {} : { leaderId: leader };
  return new CodedError("NOT_CONTROLLER", "this broker is not the controller", { details });
}
