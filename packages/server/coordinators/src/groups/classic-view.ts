import { type Group, type ClassicGroup, metadataFor, NO_BYTES } from "@stratalog/groups";
import type { ClassicDetails, GroupDetails, GroupListing } from "@stratalog/services";
import { partitionsOfAssignment, topicsOfSubscription } from "./consumer-protocol.ts";

/** Protocol type of groups whose members read topics. */
export const CONSUMERS = "consumer";

/** A group's committed state and, for a classic group, the leader's state in memory (`live`). */
export interface SeenGroup {
  readonly groupId: string;
  readonly stored: Group | undefined;
  readonly live: ClassicGroup | undefined;
}

/**
 * Describes a classic group: one that uses Kafka's JoinGroup and SyncGroup. A group that only ever
 * had offsets counts as classic too. Undefined when the group does not exist, or the coordinator
 * assigns its partitions.
 */
export function classicDetails({ groupId, stored, live }: SeenGroup): ClassicDetails | undefined {
  const classic = stored?.classic;
  if ((live?.memberCount ?? 0) === 0 && classic === undefined) {
    // The group epoch rises only in groups whose partitions the coordinator assigns.
    const isNotClassic = stored === undefined || stored.groupEpoch > 0;
    if (isNotClassic) return undefined;
  }
  const phase = live?.phase ?? "empty";
  const isStable = phase === "stable";
  // Members keep their last assignments until all have joined again, which starts "completing".
  const assignments = phase === "completing" ? undefined : classic?.assignments;
  const protocol = isStable ? (classic?.protocol ?? "") : "";
  return {
    groupId,
    phase,
    protocolType: live?.protocolType || (classic?.protocolType ?? ""),
    protocol,
    members: (live?.members ?? []).map((member) => ({
      memberId: member.memberId,
      ...(member.instanceId === undefined ? {} : { instanceId: member.instanceId }),
      clientId: member.clientId,
      clientAddress: member.clientAddress,
      metadata: isStable ? metadataFor(member, protocol) : NO_BYTES,
      assignment: assignments?.get(member.memberId) ?? NO_BYTES,
    })),
  };
}

/** The general group state that is shown for each phase of a classic group. */
const STATES = {
  empty: "empty",
  preparing: "assigning",
  completing: "assigning",
  stable: "stable",
} as const;

export function classicListing(details: ClassicDetails): GroupListing {
  const { groupId, phase, protocolType, members } = details;
  const classic = { phase, protocolType };
  return { groupId, state: STATES[phase], memberCount: members.length, classic };
}

/** A classic group with members, described like one whose partitions the coordinator assigns. */
export function classicAsGroup(
  details: ClassicDetails,
  generation: number,
  leftMs: (memberId: string) => number,
): Omit<GroupDetails, "offsets"> {
  const { groupId, phase, protocol, protocolType, members } = details;
  const isConsumers = protocolType === CONSUMERS;
  return {
    groupId,
    state: STATES[phase],
    groupEpoch: generation,
    assignmentEpoch: generation,
    assignor: protocol,
    members: members.map(({ metadata, assignment, ...member }) => {
      const owned = isConsumers ? partitionsOfAssignment(assignment) : [];
      return {
        ...member,
        memberEpoch: generation,
        topics: isConsumers ? topicsOfSubscription(metadata) : [],
        topicPrefixes: [],
        topicPattern: "",
        owned,
        target: owned,
        expiresInMs: leftMs(member.memberId),
      };
    }),
  };
}
