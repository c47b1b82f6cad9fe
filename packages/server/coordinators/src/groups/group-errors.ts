import { type BrokerId, CodedError } from "@stratalog/base";
import { coordinatedElsewhere, errorAbout } from "../host/coordinator-errors.ts";

/** The error when another broker coordinates the group, or when the coordinator is unknown. */
export function notCoordinator(groupId: string, leader: BrokerId | undefined): CodedError {
  return coordinatedElsewhere(`group ${groupId}`, leader);
}

/** Turns an error of the replicated state machine into one about the group. */
export function asCoordinatorError(
  error: unknown,
  groupId: string,
  leader: BrokerId | undefined,
): CodedError {
  return errorAbout(`group ${groupId}`, error, leader);
}
