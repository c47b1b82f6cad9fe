import { type BrokerId, CodedError, replicaIdentity } from "@stratalog/base";
import {
  CONTROLLER_RESPONSE_SHAPES,
  type ControllerCommand,
  controllerCommandShape,
  type ControllerResponse,
} from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { ControllerReplica } from "./metadata-machine.ts";

const commandCall = {
  callers: "members-and-guests",
  request: jsonBody(controllerCommandShape),
  answer: ({ type }: ControllerCommand) =>
    jsonBody<ControllerResponse>(CONTROLLER_RESPONSE_SHAPES[type]),
} as const;

/** Peer call that carries a command to the controller. */
export const CONTROLLER_SUBMIT = declareCall({ ...commandCall, method: "controller.submit" });
/**
 * Peer call that relays a command through another voter, for a broker that cannot reach the
 * controller.
 */
export const CONTROLLER_RELAY = declareCall({ ...commandCall, method: "controller.relay" });

const RELAY_TIMEOUT_MS = 3_000;

/**
 * Accepts commands from other brokers. One that is not a member yet may only register itself.
 * `current` returns this broker's replica of the controller, or undefined while it has none.
 */
export function serveController(calls: Calls, current: () => ControllerReplica | undefined): void {
  const replicaFor = (command: ControllerCommand, from: BrokerId): ControllerReplica => {
    const replica = current();
    if (replica === undefined) throw notVoter();
    if (command.type !== "register-broker" || command.brokerId !== from) calls.demandMember(from);
    return replica;
  };
  CONTROLLER_SUBMIT.serve(calls, (command, from) => submit(replicaFor(command, from), command));
  CONTROLLER_RELAY.serve(calls, (command, from) => {
    // The sender is checked here, because the controller sees only the broker that relays.
    const replica = replicaFor(command, from);
    const leader = controllerOf(replica);
    // With no known leader, the local replica rejects the command with NOT_CONTROLLER.
    if (replica.isLeader || leader === undefined) return submit(replica, command);
    return CONTROLLER_SUBMIT.relayTo(leader, { timeoutMs: RELAY_TIMEOUT_MS });
  });
}

/** The answer of a broker without a replica to a call for the controller. */
export function notVoter(): CodedError {
  return new CodedError("NOT_CONTROLLER", "this broker does not vote on the controller");
}

async function submit(
  replica: ControllerReplica,
  command: ControllerCommand,
): Promise<ControllerResponse> {
  try {
    return await replica.submit(command);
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
