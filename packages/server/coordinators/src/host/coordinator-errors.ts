import { type BrokerId, CodedError } from "@stratalog/base";

/**
 * The error when another broker coordinates a subject, such as "group billing", or when its
 * coordinator is unknown.
 */
export function coordinatedElsewhere(subject: string, leader: BrokerId | undefined): CodedError {
  if (leader === undefined) {
    return new CodedError("COORDINATOR_NOT_AVAILABLE", `${subject} has no coordinator right now`);
  }
  return new CodedError("NOT_COORDINATOR", `broker ${leader} coordinates ${subject}`, {
    details: { leaderId: leader },
  });
}

/** Turns an error of the replicated state machine into one about a subject. */
export function errorAbout(
  subject: string,
  error: unknown,
  leader: BrokerId | undefined,
): CodedError {
  const coded = CodedError.from(error);
  return coded.code === "NOT_LEADER" ? coordinatedElsewhere(subject, leader) : coded;
}
