import { type GroupNumber, groupNumber } from "@stratalog/base";
import type { Message, PeerMessage } from "raft-ts";
import type { Frame } from "../ports/frame.ts";
import type { Membership } from "../ports/membership.ts";

/**
 * Messages of the core that travel in a batch. Forwarded proposals and reads are not used, since
 * clients connect to the leader.
 */
export type RaftWireMessage = Exclude<
  PeerMessage,
  {
    readonly type:
      | "snapshot"
      | "propose"
      | "transfer-leader"
      | "read-index"
      | "read-index-response";
  }
>;

/** A part of a snapshot. The receiver joins the parts and hands the core one snapshot message. */
export interface SnapshotPart {
  readonly type: "snapshot-part";
  readonly from: number;
  readonly to: number;
  readonly term: number;
  readonly index: number;
  readonly snapshotTerm: number;
  readonly membership: Membership;
  readonly nextOffset: number;
  /** Size of the whole snapshot. */
  readonly totalBytes: number;
  /** Position of these bytes in the snapshot. */
  readonly position: number;
  readonly bytes: Uint8Array;
}

/**
 * One host's heartbeat for all groups that hibernate on a link, and the response to it. It belongs
 * to no group: its replica numbers and its term have no meaning.
 */
interface HeartbeatOf<Type extends "link-heartbeat" | "link-heartbeat-response"> {
  readonly type: Type;
  readonly from: number;
  readonly to: number;
  readonly term: number;
  /** Asks the receiver to wake the hibernating (idle) groups that it shares with the sender. */
  readonly isReset: boolean;
}

export type LinkHeartbeat = HeartbeatOf<"link-heartbeat"> | HeartbeatOf<"link-heartbeat-response">;

/** A host's notice that its replica of a group stopped for good. It has no term. */
export interface StoppedNotice {
  readonly type: "stopped";
  readonly from: number;
  readonly to: number;
  readonly term: 0;
}

/** One message of one group. `frames` are the entries of an append. */
export interface WireMessage {
  readonly group: GroupNumber;
  readonly message: RaftWireMessage | SnapshotPart | LinkHeartbeat | StoppedNotice;
  readonly frames: readonly Frame[];
  /** In a heartbeat: asks the follower to hibernate. In the response: the follower agrees. */
  readonly hibernates?: boolean;
}

/** The group number of messages that belong to no group. */
export const LINK_GROUP = groupNumber(0);
export const NO_FRAMES: readonly Frame[] = [];

/** Whether a message of the Raft core travels in a batch as it is. */
export function isRaftWireMessage(message: Message): message is RaftWireMessage {
  switch (message.type) {
    case "append":
    case "append-response":
    case "heartbeat":
    case "heartbeat-response":
    case "vote-request":
    case "vote-response":
    case "pre-vote-request":
    case "pre-vote-response":
    case "timeout-now":
      return true;
    case "snapshot":
    case "propose":
    case "transfer-leader":
    case "read-index":
    case "read-index-response":
    case "storage-append":
    case "storage-append-response":
    case "storage-apply":
    case "storage-apply-response":
      return false;
  }
}
