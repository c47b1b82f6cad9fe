/**
 * Encodes a group's membership, as it appears in a snapshot and in the context of a configuration
 * entry: voters, learners, outgoing voters and next learners, each as a count and the replicas,
 * then one byte of flags. If the members have ever changed, two numbers follow: the index of the
 * configuration entry, and the revision (the number of the controller's decision that caused the
 * entry). All numbers are varints.
 */
import { ByteReader, ByteWriter } from "@stratalog/base";
import type { ConfChangeEntry } from "raft-ts";
import type { Membership } from "../ports/membership.ts";
import { laterMessage, MalformedMessageError } from "./malformed-message.ts";

/** Replicas of one group; no cluster has as many brokers. */
const REPLICAS_MAX = 1_000;
const AUTO_LEAVE_BIT = 1;
const CHANGED_BIT = 2;

export function writeMembership(writer: ByteWriter, membership: Membership): void {
  const { confState, index, revision } = membership;
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = confState;
  for (const replicas of [voters, learners, votersOutgoing, learnersNext]) {
    writer.varint(replicas.length);
    for (const replica of replicas) writer.varint(replica);
  }
  const isChanged = index > 0 || revision > 0;
  writer.uint8((autoLeave ? AUTO_LEAVE_BIT : 0) | (isChanged ? CHANGED_BIT : 0));
  if (isChanged) writer.varint(index).varint(revision);
}

/** Throws MalformedMessageError. The caller checks `reader.ok` for bytes that end early. */
export function readMembership(reader: ByteReader): Membership {
  const [voters, learners] = [readReplicas(reader), readReplicas(reader)];
  const [votersOutgoing, learnersNext] = [readReplicas(reader), readReplicas(reader)];
  const flags = reader.uint8();
  if (flags > (AUTO_LEAVE_BIT | CHANGED_BIT)) throw laterMessage("a membership");
  const autoLeave = (flags & AUTO_LEAVE_BIT) !== 0;
  const confState = { voters, learners, votersOutgoing, learnersNext, autoLeave };
  if ((flags & CHANGED_BIT) === 0) return { confState, index: 0, revision: 0 };
  return { confState, index: reader.varint(), revision: reader.varint() };
}

/** The context of the configuration entry that results in `membership`. */
export function membershipContext(membership: Membership): Uint8Array {
  const writer = new ByteWriter(64);
  writeMembership(writer, membership);
  return writer.finish();
}

/** The membership that an entry results in. Throws MalformedMessageError. */
export function membershipAfter({ index, change }: ConfChangeEntry): Membership {
  const reader = new ByteReader(change.context ?? new Uint8Array(0));
  const membership = readMembership(reader);
  if (!reader.ok || reader.remaining > 0 || membership.index !== index) {
    throw new MalformedMessageError(`membership at index ${index}`);
  }
  return membership;
}

function readReplicas(reader: ByteReader): readonly number[] {
  const count = reader.varint();
  if (count > Math.min(reader.remaining, REPLICAS_MAX)) {
    throw new MalformedMessageError(`${count} replicas`);
  }
  return Array.from({ length: count }, () => reader.varint());
}
