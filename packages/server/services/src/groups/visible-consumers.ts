import type { GroupDetails } from "../ports/group-coordinator.ts";
import type { Base64, ClassicDetails } from "../ports/kafka-groups.ts";

/**
 * A group of Kafka's consumers without the topics that a caller may not see. Subscriptions and
 * assignments are bytes from the clients, in which an assignor's own data may name topics too. So
 * they are written again from `decoded`, the same group as the coordinator has parsed it.
 */
export function visibleConsumers(
  group: ClassicDetails,
  decoded: GroupDetails,
  isVisible: (topic: string) => boolean,
): ClassicDetails {
  const byId = new Map(decoded.members.map((member) => [String(member.memberId), member]));
  const members = group.members.map((member) => {
    const { topics = [], owned = [] } = byId.get(member.memberId) ?? {};
    const assigned = owned
      .filter(({ topic }) => isVisible(topic))
      .map(({ topic, partitions }) => Buffer.concat([text(topic), list(partitions.map(int32))]));
    // Both are empty while the group rebalances.
    return {
      ...member,
      metadata: member.metadata && consumerMessage(topics.filter(isVisible).map(text)),
      assignment: member.assignment && consumerMessage(assigned),
    };
  });
  return { ...group, members };
}

/** Version 0 of a subscription or assignment: the version, a list, and empty assignor's data. */
function consumerMessage(items: readonly Buffer[]): Base64 {
  return Buffer.concat([int16(0), list(items), int32(0)]).toString("base64") as Base64;
}

function list(items: readonly Buffer[]): Buffer {
  return Buffer.concat([int32(items.length), ...items]);
}

function text(value: string): Buffer {
  return Buffer.concat([int16(Buffer.byteLength(value)), Buffer.from(value)]);
}

function int16(value: number): Buffer {
  return int32(value).subarray(2);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
