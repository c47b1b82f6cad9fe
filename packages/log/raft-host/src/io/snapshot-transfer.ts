import { type BrokerId, type GroupNumber, makeRoom, replicaIdentity } from "@stratalog/base";
import type { SnapshotMessage } from "raft-ts";
import { snapshotAt, snapshotData } from "../core/entry-frames.ts";
import { encodeWireMessages } from "../core/wire-codec.ts";
import { NO_FRAMES, type SnapshotPart } from "../core/wire-message.ts";
import type { FrameCodec } from "../ports/frame.ts";
import { PEER_MESSAGE, type PeerLink, type LaneResult } from "../ports/peer-link.ts";

export interface SnapshotSenderOptions {
  readonly peers: PeerLink;
  readonly codec: FrameCodec;
  readonly partBytes: number;
  readonly onOutcome: (group: GroupNumber, to: number, outcome: "delivered" | "failed") => void;
}

interface Transfer {
  readonly group: GroupNumber;
  readonly message: SnapshotMessage;
  position: number;
}

/**
 * Sends snapshots in parts on the bulk lane, the connection to a peer for large messages. A
 * transfer pauses while the lane is full. Each group and follower has at most one transfer: the
 * core sends no second snapshot before the first has an outcome.
 */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #transfers = new Map<string, Transfer>();

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  send(group: GroupNumber, message: SnapshotMessage): void {
    const transfer = { group, message, position: 0 };
    this.#transfers.set(keyOf(transfer), transfer);
    this.#advance(transfer);
  }

  /** The lane to a peer has room again. */
  resume(peer: BrokerId): void {
    for (const transfer of this.#transfersTo(peer)) this.#advance(transfer);
  }

  /** The connection to a peer closed: the parts in flight may be lost. */
  abort(peer: BrokerId): void {
    for (const transfer of this.#transfersTo(peer)) this.#finish(transfer, "failed");
  }

  drop(group: GroupNumber): void {
    for (const [key, transfer] of this.#transfers) {
      if (transfer.group === group) this.#transfers.delete(key);
    }
  }

  #transfersTo(peer: BrokerId): readonly Transfer[] {
    return [...this.#transfers.values()].filter(
      ({ message }) => replicaIdentity(message.to).brokerId === peer,
    );
  }

  #advance(transfer: Transfer): void {
    const { bytes } = snapshotData(transfer.message.snapshot.data);
    let result: LaneResult = "sent";
    // An empty snapshot is one empty part.
    do {
      const end = Math.min(transfer.position + this.#options.partBytes, bytes.length);
      result = this.#sendPart(transfer, bytes.subarray(transfer.position, end));
      if (result === "sent") transfer.position = end;
    } while (result === "sent" && transfer.position < bytes.length);
    // After "full" the transfer stays, and `resume` continues it.
    if (result === "down") this.#finish(transfer, "failed");
    else if (result === "sent") this.#finish(transfer, "delivered");
  }

  #sendPart({ group, message, position }: Transfer, bytes: Uint8Array): LaneResult {
    const { from, to, term, snapshot } = message;
    const data = snapshotData(snapshot.data);
    const part: SnapshotPart = {
      type: "snapshot-part",
      from,
      to,
      term,
      index: snapshot.index,
      snapshotTerm: snapshot.term,
      membership: data.membership,
      nextOffset: data.nextOffset,
      totalBytes: data.bytes.length,
      position,
      bytes,
    };
    const { peers, codec } = this.#options;
    const parts = encodeWireMessages([{ group, message: part, frames: NO_FRAMES }], codec);
    return peers.send(replicaIdentity(to).brokerId, "bulk", PEER_MESSAGE.raft, parts);
  }

  #finish(transfer: Transfer, outcome: "delivered" | "failed"): void {
    this.#transfers.delete(keyOf(transfer));
    this.#options.onOutcome(transfer.group, transfer.message.to, outcome);
  }
}

function keyOf({ group, message }: Transfer): string {
  return `${group} ${message.to}`;
}

interface Assembly {
  readonly first: SnapshotPart;
  readonly pieces: Uint8Array[];
  receivedBytes: number;
}

export interface SnapshotReceiverLimits {
  readonly snapshotBytesMax: number;
  readonly snapshotCountMax: number;
}

/**
 * Joins the parts of snapshots. The parts of one snapshot arrive in order. A part that does not
 * follow the previous one belongs to an interrupted transfer: the receiver drops the whole
 * snapshot, and the leader sends it again.
 */
export class SnapshotReceiver {
  readonly #limits: SnapshotReceiverLimits;
  readonly #assemblies = new Map<string, Assembly>();

  constructor(limits: SnapshotReceiverLimits) {
    this.#limits = limits;
  }

  /** Takes a part; returns the snapshot when it is complete. */
  add(group: GroupNumber, part: SnapshotPart): SnapshotMessage | undefined {
    const key = `${group} ${part.to} ${part.from}`;
    if (part.position === 0) this.#begin(key, part);
    const assembly = this.#assemblies.get(key);
    if (assembly === undefined) return undefined;
    if (!continues(assembly, part)) {
      this.#assemblies.delete(key);
      return undefined;
    }
    assembly.pieces.push(part.bytes);
    assembly.receivedBytes += part.bytes.length;
    if (assembly.receivedBytes < part.totalBytes) return undefined;
    this.#assemblies.delete(key);
    return toMessage(assembly);
  }

  drop(group: GroupNumber): void {
    for (const key of this.#assemblies.keys()) {
      if (key.startsWith(`${group} `)) this.#assemblies.delete(key);
    }
  }

  #begin(key: string, part: SnapshotPart): void {
    this.#assemblies.delete(key);
    if (part.totalBytes > this.#limits.snapshotBytesMax) return;
    // The oldest transfer may have been abandoned. Its leader starts again if it still needs to.
    makeRoom(this.#assemblies, this.#limits.snapshotCountMax);
    this.#assemblies.set(key, { first: part, pieces: [], receivedBytes: 0 });
  }
}

function continues({ first, receivedBytes }: Assembly, part: SnapshotPart): boolean {
  return (
    part.position === receivedBytes &&
    part.index === first.index &&
    part.snapshotTerm === first.snapshotTerm &&
    part.totalBytes === first.totalBytes &&
    receivedBytes + part.bytes.length <= first.totalBytes
  );
}

function toMessage({ first, pieces, receivedBytes }: Assembly): SnapshotMessage {
  const bytes = new Uint8Array(receivedBytes);
  let position = 0;
  for (const piece of pieces) {
    bytes.set(piece, position);
    position += piece.length;
  }
  const { from, to, term, index, snapshotTerm, membership, nextOffset } = first;
  const snapshot = snapshotAt(index, snapshotTerm, { bytes, nextOffset, membership });
  return { type: "snapshot", from, to, term, snapshot };
}
