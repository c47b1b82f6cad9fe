import { type GroupId, type MemberId, type Shaped, shape } from "@stratalog/base";
import type { Group } from "../group.ts";
import type { Base64, ClassicGeneration, ClassicMember } from "./classic-generation.ts";

/**
 * Records of classic groups, whose members assign the partitions themselves. A generation is a
 * group's set of members after one rebalance.
 */

const groupId = shape.converted(shape.text, (value) => value as GroupId, "a group id");
const memberId = shape.converted(shape.text, (value) => value as MemberId, "a member id");
const bytes = shape.converted(shape.text, (value) => value as Base64, "a Base64 string");

const memberShape = shape.exact({
  memberId,
  instanceId: shape.optional(shape.text),
  clientId: shape.text,
  clientAddress: shape.text,
  sessionTimeoutMs: shape.integer(1),
  rebalanceTimeoutMs: shape.integer(1),
  protocols: shape.list(shape.exact({ name: shape.text, metadata: bytes })),
});

const assignmentsShape = shape.list(shape.exact({ memberId, assignment: bytes }));

export const classicRecordShapes = {
  /** The members of a new generation. Without members the group is empty. */
  "classic-generation": shape.exact({
    groupId,
    generation: shape.integer(0),
    protocolType: shape.text,
    protocol: shape.text,
    leaderId: shape.optional(memberId),
    members: shape.list(memberShape),
  }),
  /** What the leader assigned to the members of the current generation. */
  "classic-assigned": shape.exact({ groupId, assignments: assignmentsShape }),
  /** A member restarted with the same `instanceId`. It has a new id and keeps its assignment. */
  "classic-member-replaced": shape.exact({ groupId, memberId, by: memberShape }),
};

const classicRecordShape = shape.tagged(classicRecordShapes);

export type ClassicRecord = Shaped<typeof classicRecordShape>;

/** Applies a record of a classic group. */
export function replayClassic(group: Group, record: ClassicRecord): Group {
  if (record.type === "classic-generation") {
    const { generation, protocolType, protocol, leaderId } = record;
    const members = new Map(record.members.map((member) => [member.memberId, member]));
    const classic = { generation, protocolType, protocol, leaderId, members };
    const emptySinceMs = members.size > 0 ? undefined : group.emptySinceMs;
    return { ...group, classic: { ...classic, assignments: undefined }, emptySinceMs };
  }
  const { classic } = group;
  if (classic === undefined) throw new Error(`group ${group.groupId} has no generation`);
  if (record.type === "classic-assigned") {
    const assignments = new Map(
      record.assignments.map(({ memberId: id, assignment }) => [id, assignment]),
    );
    return { ...group, classic: { ...classic, assignments } };
  }
  return { ...group, classic: withReplaced(classic, record.memberId, record.by) };
}

function withReplaced(
  classic: ClassicGeneration,
  replaced: MemberId,
  by: ClassicMember,
): ClassicGeneration {
  const { members, assignments, leaderId } = classic;
  const rename = <T>([id, value]: readonly [MemberId, T]): [MemberId, T] => {
    return [id === replaced ? by.memberId : id, value];
  };
  return {
    ...classic,
    leaderId: leaderId === replaced ? by.memberId : leaderId,
    members: new Map([...members].map(rename)).set(by.memberId, by),
    assignments: assignments && new Map([...assignments].map(rename)),
  };
}

/** The records that create a group's generation. */
export function classicRecordsOf(group: Group): readonly ClassicRecord[] {
  const { groupId: id, classic } = group;
  if (classic === undefined) return [];
  const { generation, protocolType, protocol, leaderId, members, assignments } = classic;
  const begun: ClassicRecord = {
    type: "classic-generation",
    groupId: id,
    generation,
    protocolType,
    protocol,
    ...(leaderId === undefined ? {} : { leaderId }),
    members: [...members.values()],
  };
  if (assignments === undefined) return [begun];
  return [
    begun,
    { type: "classic-assigned", groupId: id, assignments: assignmentList(assignments) },
  ];
}

/** The stored form of assignments. */
export function assignmentList(assignments: ReadonlyMap<MemberId, Base64>) {
  return [...assignments].map(([id, assignment]) => ({ memberId: id, assignment }));
}
