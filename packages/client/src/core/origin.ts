import { CodedError, SUBCODE } from "@stratalog/base";

/**
 * The history that an offset belongs to, as "clusterId/topicId". Offsets are used again by a topic
 * that is recreated, which gets a new id, and by a cluster that is restored or recovered, which
 * gets one too. Snapshots and the JSON of results store this text, so its form must not change.
 */
export type Origin = string;

/** The origin of a topic's offsets. */
export function originOf(clusterId: string, topicId: string): Origin {
  return `${clusterId}/${topicId}`;
}

const ORIGIN = /^[\da-f-]{36}\/[\da-f-]{36}$/;

/** The origin of a result or its JSON. An application's own field of that name does not count. */
export function originIn({ origin }: { readonly origin?: unknown }): Origin | undefined {
  return typeof origin === "string" && ORIGIN.test(origin) ? origin : undefined;
}

/** The error for a write or a job whose offset may belong to another record by now. */
export function otherOriginError(what: "write" | "job", topic: string, advice: string): CodedError {
  return new CodedError(
    "INVALID_REQUEST",
    `the ${what} is from another cluster or topic, or from before ${topic} was restored or ` +
      `created again, so its offset may belong to another ${what}: ${advice}`,
    { details: { topic, subcode: SUBCODE.otherOrigin } },
  );
}
