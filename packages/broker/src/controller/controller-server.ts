import {
  type BrokerId,
  CodedError,
  decodeJson,
  encodeJson,
  replicaIdentity,
} from "@stratalog/base";
import { type ControllerCommand, controllerCommandShape } from "@stratalog/metadata";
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
 * Accepts commands from other brokers. One that is not a member yet may only register itself.
 * `current` returns this broker's replica of the controller, or undefined while it has none.
 */
export function serveController(calls: Calls, current: () => ControllerReplica | undefined): void {
  const commandOf = (from: BrokerId, body: Uint8Array): ControllerCommand => {
    const decoded = decodeJson(body, controllerCommandShape);
    if (!decoded.ok) {
      throw new CodedError("INVALID_REQUEST", `${CONTROLLER_SUBMIT}: ${decoded.reason}`);
    }
    const command = decoded.value;
    if (command.type !== "register-broker" || command.brokerId !== from) calls.demandMember(from);
    return command;
  };
  calls.handle(CONTROLLER_SUBMIT, "members-and-guests", async (from, body) => {
    const replica = current();
    if (replica === undefined) throw notVoter();
    return submit(replica, commandOf(from, body));
  });
  calls.handle(CONTROLLER_RELAY, "members-and-guests", async (from, body) => {
    const replica = current();
    if (replica === undefined) throw notVoter();
    // The sender is checked here, because the controller sees only the broker that relays.
    const command = commandOf(from, body);
    const leader = controllerOf(replica);
    // With no known leader, the local replica rejects the command with NOT_CONTROLLER.
    if (replica.isLeader || leader === undefined) return submit(replica, command);
    return calls.call(leader, CONTROLLER_SUBMIT, body, { timeoutMs: RELAY_TIMEOUT_MS });
  });
}

/** The answer of a broker without a replica to a call for the controller. */
export function notVoter(): CodedError {
  return new CodedError("NOT_CONTROLLER", "this broker does not vote on the controller");
}

async function submit(replica: ControllerReplica, command: ControllerCommand): Promise<Uint8Array> {
  try {
    return encodeJson(await replica.submit(command));
  } catch (error) {
    throw asControllerError(error, replica);
  }
}

/** The current controller, as far as this replica knows. */
export function controllerOf({ role }: ControllerReplica): BrokerId | undefined {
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
