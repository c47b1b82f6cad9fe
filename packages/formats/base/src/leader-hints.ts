import { CodedError } from "./coded-error.ts";

/** How many hints a call follows. The first one may be an election old. */
export const HINTS_MAX = 2;

/** The broker to which a refusal points. Both codes mean that the call had no effect. */
export function hintedBroker(error: unknown): number | undefined {
  if (!CodedError.is(error) || error.outcomeUnknown) return undefined;
  if (error.code !== "NOT_LEADER" && error.code !== "NOT_COORDINATOR") return undefined;
  const { leaderId } = error.details;
  return typeof leaderId === "number" ? leaderId : undefined;
}

/** Makes a call, and again at the leader or coordinator that a refusal names. */
export async function callLeader<T>(
  first: number | undefined,
  call: (broker: number | undefined) => Promise<T>,
): Promise<T> {
  let broker = first;
  for (let hintCount = 0; ; hintCount++) {
    try {
      return await call(broker);
    } catch (error) {
      broker = hintedBroker(error);
      if (broker === undefined || hintCount === HINTS_MAX) throw error;
    }
  }
}
