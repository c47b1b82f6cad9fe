import { CodedError, SUBCODE } from "@stratalog/base";
import type { GetMetadataRequest, GetMetadataResponse, Input } from "@stratalog/protocol";
import { checkFormed, type Services } from "@stratalog/services";
import type { MethodEnvironment } from "./method.ts";

/** Refuses a call that is meant for another cluster, or may be because this one has no id yet. */
export function checkCluster({ metadata, brokerId }: Services, expectedId: string): void {
  checkFormed(metadata);
  const { clusterId = "" } = metadata.image;
  if (clusterId === expectedId) return;
  throw new CodedError(
    "CLUSTER_ID_MISMATCH",
    `this broker belongs to cluster ${clusterId}, but the call is for cluster ${expectedId}: ` +
      "check the address",
    { details: { clusterId, brokerId } },
  );
}

/**
 * Whether a request only asks who is at this address. A client asks that before it reveals its
 * token, so the request needs no user, and counts neither as a violation nor towards a quota.
 */
export function asksForIdentity(request: unknown): boolean {
  return (request as Partial<GetMetadataRequest> | undefined)?.identityOnly === true;
}

/** The response to such a request. Every response with metadata has these fields. */
export function identityResponse(environment: MethodEnvironment): Input<GetMetadataResponse> {
  const { metadata, brokerId } = environment.services;
  checkFormed(metadata);
  const { clusterId, featureLevel } = metadata.image;
  const { relayObstacle: obstacle = () => "this port is not on a network" } = environment;
  const relayObstacle = obstacle();
  return { clusterId, brokerId, featureLevel, relays: relayObstacle === undefined, relayObstacle };
}

/** Adds the ids of cluster and broker to the refusal of an anonymous call. */
export function withIdentity({ metadata, brokerId }: Services, error: unknown): unknown {
  const { clusterId } = metadata.image;
  const isAnonymous = CodedError.is(error) && error.details["subcode"] === SUBCODE.noLogIn;
  if (!isAnonymous || clusterId === undefined) return error;
  const details = { ...error.details, clusterId, brokerId };
  return new CodedError(error.code, error.message, { details });
}
