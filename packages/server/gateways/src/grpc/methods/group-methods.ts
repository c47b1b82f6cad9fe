import { type BrokerId, CodedError } from "@stratalog/base";
import {
  type CommitOffsetsRequest,
  checkCount,
  epochFromWire,
  type FindCoordinatorResponse,
  type GroupSessionResponse,
  type Contract,
} from "@stratalog/protocol";
import type { CommitRequest } from "@stratalog/services";
import { addressOn } from "../../leader-address.ts";
import { GroupCall } from "./group-call.ts";
import { groupDescriptions } from "./group-descriptions.ts";
import { expectedOffsetsFromWire, offsetsFromWire, partitionsFromWire } from "./group-messages.ts";
import {
  type MethodEnvironment,
  type OpenStream,
  type ServiceMethods,
  stream,
  unary,
} from "./method.ts";

/** The methods of stratalog.v1.GroupService. */
export function groupMethods(
  environment: MethodEnvironment,
): ServiceMethods<Contract["GroupService"]> {
  // A broker lists and describes only the groups that it coordinates, so it reports its own id.
  const { groups, brokerId: coordinatorId } = environment.services;
  const descriptionOf = groupDescriptions(coordinatorId);
  return {
    groupSession: stream(
      (open: OpenStream<GroupSessionResponse>) => new GroupCall(environment, open),
    ),
    findCoordinator: unary(async ({ groupId }, call) => {
      const id = await groups.findCoordinator(groupId, call);
      return coordinatorToWire(environment, id, groupId);
    }),
    commitOffsets: unary(async (request, call) => {
      await groups.commitOffsets(commitFromWire(request), call);
      return {};
    }),
    fetchOffsets: unary(async (request, call) => {
      const partitions = partitionsFromWire(request.partitions);
      const wanted = partitions.length === 0 ? "all" : partitions;
      return { offsets: await groups.fetchOffsets(request.groupId, wanted, call) };
    }),
    listGroups: unary(async ({ prefix }, call) => {
      const listed = (await groups.list(call)).filter((group) => group.groupId.startsWith(prefix));
      return { groups: listed.map((group) => ({ ...group, coordinatorId })) };
    }),
    describeGroup: unary(async ({ groupId, brief }, call) =>
      descriptionOf(await groups.describe(groupId, call), brief),
    ),
    deleteGroup: unary(async ({ groupId, expectedOffsets }, call) => {
      await groups.delete(groupId, call, expectedOffsetsFromWire(expectedOffsets));
      return {};
    }),
    deleteOffsets: unary(async (request, call) => {
      checkCount(request.partitions, { name: "partitions", min: 0, max: 50_000 });
      return { offsets: await groups.deleteOffsets(request, call) };
    }),
  };
}

/** The coordinator of `key`, with its address on the caller's listener. */
export function coordinatorToWire(
  { services, listener }: MethodEnvironment,
  brokerId: BrokerId,
  key: string,
): FindCoordinatorResponse {
  const address = addressOn(services.metadata.image.brokers.get(brokerId), listener);
  if (address !== undefined) return { brokerId, host: address.host, port: address.port };
  throw new CodedError(
    "COORDINATOR_NOT_AVAILABLE",
    `broker ${brokerId} coordinates ${key} and has no listener ${listener}`,
  );
}

/** Decodes a commit outside a session. */
export function commitFromWire(request: CommitOffsetsRequest): CommitRequest {
  const { groupId, memberId } = request;
  checkCount(request.offsets, { name: "offsets", min: 1, max: 10_000 });
  const memberEpoch = epochFromWire(request.memberEpoch, "member_epoch") ?? 0;
  const expected = expectedOffsetsFromWire(request.expectedOffsets);
  return {
    groupId,
    ...(memberId === "" ? {} : { member: { memberId, memberEpoch } }),
    offsets: offsetsFromWire(request.offsets),
    ...(expected && { expected }),
  };
}
