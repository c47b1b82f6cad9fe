import { CodedError } from "@stratalog/base";
import {
  deleteGroupsApi,
  describeGroupsApi,
  KAFKA_ERRORS,
  listGroupsApi,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { ClassicDetails, GroupListing, ShareGroupListing } from "@stratalog/services";
import { withGroupOperations } from "../access/authorized-operations.ts";
import { distinct } from "../distinct.ts";
import { coordinatorErrorOf, groupSearchErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { groupFailure } from "../share/share-errors.ts";
import { shareStateToWire } from "../share/share-group-handlers.ts";
import { fromBase64, hostToWire } from "./member-fields.ts";

type DescribedGroup = ResponseTo<typeof describeGroupsApi>["groups"][number];

/** Protocol type of groups whose partitions the coordinator assigns. */
const CONSUMERS = "consumer";
/** Type and protocol type of share groups. */
const SHARE = "share";

/** Kafka's state names for "classic" groups, whose members assign the partitions themselves. */
const PHASES = {
  empty: "Empty",
  preparing: "PreparingRebalance",
  completing: "CompletingRebalance",
  stable: "Stable",
} as const;

/** Lists the groups that this broker coordinates. */
export const listGroupsHandler = kafkaHandler(
  listGroupsApi,
  "describeGroup",
  async (request, call) => {
    const states = new Set(request.statesFilter.map((state) => state.toLowerCase()));
    const types = new Set(request.typesFilter.map((type) => type.toLowerCase()));
    try {
      const wantsShare = types.size === 0 || types.has(SHARE);
      const listed = [
        ...(await call.services.groups.list(call)).map(listingToWire),
        ...(wantsShare ? await call.services.shareGroups.list(call) : []).map(shareListingToWire),
      ];
      const groups = listed.filter(({ groupState, groupType }) => {
        const matchesState = states.size === 0 || states.has(groupState.toLowerCase());
        return matchesState && (types.size === 0 || types.has(groupType));
      });
      return { errorCode: KAFKA_ERRORS.NONE, groups };
    } catch (error) {
      return { errorCode: groupSearchErrorOf(error, call), groups: [] };
    }
  },
);

/** Describes classic groups. */
export const describeGroupsHandler = kafkaHandler(
  describeGroupsApi,
  "describeGroup",
  async (request, call) => {
    const groups = distinct(request.groups).map(async (groupId): Promise<DescribedGroup> => {
      try {
        const details = await call.services.kafkaGroups.describeClassic(groupId, call);
        // A group that is unknown or not classic is reported as "Dead", without an error.
        return details === undefined
          ? withoutMembers(groupId, "Dead", KAFKA_ERRORS.NONE)
          : detailsToWire(details);
      } catch (error) {
        return withoutMembers(groupId, "", coordinatorErrorOf(error, call));
      }
    });
    return { groups: withGroupOperations(await Promise.all(groups), request, call) };
  },
);

/** Deletes groups without members. */
export const deleteGroupsHandler = kafkaHandler(
  deleteGroupsApi,
  "deleteGroup",
  async (request, call) => {
    const results = request.groupsNames.map(async (groupId) => {
      try {
        await deleteGroup(groupId, call);
        return { groupId, errorCode: KAFKA_ERRORS.NONE };
      } catch (error) {
        return { groupId, errorCode: groupFailure(error, call).errorCode };
      }
    });
    return { results: await Promise.all(results) };
  },
);

/** The request does not say which type of group it means, so a name that both have is refused. */
async function deleteGroup(groupId: string, call: KafkaCall): Promise<void> {
  const { groups, shareGroups, access } = call.services;
  const isShare =
    access.allows(call.principal, "deleteGroup", groupId) && shareGroups.exists(groupId);
  if (!isShare) return await groups.delete(groupId, call);
  if ((await groups.list(call)).some((group) => group.groupId === groupId)) {
    const message =
      `${groupId} names a consumer group and a share group: delete the first by ` +
      "`strata group delete`, or the second by `strata queue delete`";
    throw new CodedError("INVALID_REQUEST", message);
  }
  await shareGroups.delete(groupId, call);
}

function shareListingToWire({ groupId, memberCount }: ShareGroupListing) {
  const groupState = shareStateToWire(memberCount);
  return { groupId, protocolType: SHARE, groupState, groupType: SHARE };
}

function listingToWire({ groupId, state, classic }: GroupListing) {
  return {
    groupId,
    protocolType: classic?.protocolType ?? CONSUMERS,
    groupState: classic === undefined ? stateToWire(state) : PHASES[classic.phase],
    groupType: classic === undefined ? "consumer" : "classic",
  };
}

/** Kafka's name of the state of a group whose partitions the coordinator assigns. */
export function stateToWire(state: string): string {
  return `${state.slice(0, 1).toUpperCase()}${state.slice(1)}`;
}

function detailsToWire(details: ClassicDetails): DescribedGroup {
  return {
    ...withoutMembers(details.groupId, PHASES[details.phase], KAFKA_ERRORS.NONE),
    protocolType: details.protocolType,
    protocolData: details.protocol,
    members: details.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId ?? null,
      clientId: member.clientId,
      clientHost: hostToWire(member.clientAddress),
      memberMetadata: fromBase64(member.metadata),
      memberAssignment: fromBase64(member.assignment),
    })),
  };
}

function withoutMembers(groupId: string, groupState: string, errorCode: number): DescribedGroup {
  return { errorCode, groupId, groupState, protocolType: "", protocolData: "", members: [] };
}
