import type { BrokerId, Clock, GroupNumber } from "@stratalog/base";
import type { Message, VoteRequest } from "raft-ts";
import { frameIn } from "../core/entry-frames.ts";
import type { HostLimits } from "./host-options.ts";
import { decodeWireMessages } from "../core/wire-codec.ts";
import type { WireMessage } from "../core/wire-message.ts";
import type { FrameCodec } from "../ports/frame.ts";
import type { Elections } from "./liveness/elections.ts";
import type { HostedGroup } from "./hosted-group.ts";
import type { Hibernation } from "./liveness/hibernation.ts";
import type { DiskBudget } from "./disk-budget.ts";
import { SnapshotReceiver } from "./snapshot-transfer.ts";

/** Refused records count as awaited when no majority has stored them for so long. */
const AWAITED_MS = 1_000;

type Append = Extract<Message, { readonly type: "append" }>;

export interface InboxOptions {
  readonly brokerId: BrokerId;
  readonly clock: Clock;
  readonly codec: FrameCodec;
  readonly limits: HostLimits;
  readonly group: (group: GroupNumber) => HostedGroup | undefined;
  readonly hibernation: Hibernation;
  readonly elections: Elections;
  readonly markDirty: (group: HostedGroup) => void;
  readonly diskBudget: DiskBudget;
  readonly holdsEntries: (group: GroupNumber, leader: BrokerId) => boolean;
  readonly mayTruncate: (group: GroupNumber, fromIndex: number) => boolean;
  /** Called with a message for a replica that does not run here. */
  readonly onStray: (message: WireMessage) => void;
}

/**
 * Hands each message of another host to its replica here. Link heartbeats go to `Hibernation`: one
 * of them replaces the heartbeats of all idle (hibernating) groups that two hosts share.
 */
export class Inbox {
  readonly #options: InboxOptions;
  readonly #snapshots: SnapshotReceiver;
  readonly #nowMs: () => number;
  /** The leader's commit index at refused appends, and since when it has been that. */
  readonly #refusals = new WeakMap<HostedGroup, { commit: number; sinceMs: number }>();

  constructor(options: InboxOptions) {
    this.#options = options;
    this.#nowMs = () => options.clock.monotonicMs();
    this.#snapshots = new SnapshotReceiver(options.limits);
  }

  /** Handles a batch of messages. Throws MalformedMessageError before it acts on an invalid one. */
  receive(from: BrokerId, payload: Uint8Array): void {
    const { codec, brokerId, hibernation } = this.#options;
    for (const received of decodeWireMessages(payload, codec, { from, to: brokerId })) {
      const { message, group } = received;
      if (message.type === "link-heartbeat" || message.type === "link-heartbeat-response") {
        hibernation.handle(from, message);
        continue;
      }
      const hosted = this.#options.group(group);
      if (hosted === undefined || hosted.hasFailed || hosted.self !== message.to) {
        this.#options.onStray(received);
      } else {
        this.#deliver(hosted, from, received);
      }
    }
  }

  /** The group left this host: its partial snapshots are dropped. */
  drop(group: GroupNumber): void {
    this.#snapshots.drop(group);
  }

  #deliver(hosted: HostedGroup, from: BrokerId, { group, message, hibernates }: WireMessage): void {
    if (message.type === "link-heartbeat" || message.type === "link-heartbeat-response") return;
    if (message.type === "stopped") {
      // The sending replica has stopped for good. Only its first notice has an effect.
      if (!hosted.stoppedPeers.add(message.from, this.#nowMs())) return;
      hosted.node.reportUnreachable(message.from);
      this.#options.elections.handleStopped(hosted, message.from);
      this.#options.markDirty(hosted);
      return;
    }
    if (hosted.stoppedPeers.wasSentBeforeStop(message.from, this.#nowMs)) return;
    if (message.type === "pre-vote-request" && isOfFormerVoter(hosted, message)) return;
    if (hibernates === true && hosted.hibernation.isRepeatedAgreement(message)) return;
    if (message.type === "snapshot-part") {
      const whole = this.#snapshots.add(group, message);
      if (whole !== undefined) hosted.receive(hosted.members.withNewest(whole));
    } else {
      const isRefused = message.type === "append" && !this.#admit(hosted, group, message);
      // The leader repeats a refused append after its next heartbeat.
      if (!isRefused) hosted.receive(this.#withoutHeld(group, from, message));
      if (hosted.hasFailed) return;
      this.#options.elections.handleMessage(from, message, hosted);
    }
    this.#options.markDirty(hosted);
    if (hibernates !== true) return;
    // The leader asks to hibernate in a heartbeat; the follower agrees in its response.
    if (message.type === "heartbeat") hosted.hibernation.handleRequest();
    else this.#options.hibernation.agree(hosted, message.from);
  }

  /** Whether an append may be stored, and the disk has room for it. Counts its records if so. */
  #admit(hosted: HostedGroup, group: GroupNumber, append: Append): boolean {
    const conflict = firstConflict(hosted, append);
    if (conflict !== undefined && !this.#options.mayTruncate(group, conflict)) return false;
    const bytes = recordBytesOf(append);
    if (bytes === 0) return true;
    const { diskBudget } = this.#options;
    const isMissed = append.commit >= append.prevIndex + append.entries.length;
    const isTaken =
      (isMissed ? diskBudget.takesMissed(group) : diskBudget.takesNew(group)) ||
      (this.#isAwaited(hosted, append) && diskBudget.takesAwaited(group, bytes));
    if (isTaken) diskBudget.count(bytes);
    return isTaken;
  }

  /**
   * A command that frees space commits only after the records before it. So a full disk still takes
   * those that the group cannot commit without it, for as long as it can.
   */
  #isAwaited(hosted: HostedGroup, { commit, prevIndex }: Append): boolean {
    const last = this.#refusals.get(hosted);
    const sinceMs = last?.commit === commit ? last.sinceMs : this.#nowMs();
    this.#refusals.set(hosted, { commit, sinceMs });
    return commit <= prevIndex && this.#nowMs() - sinceMs >= AWAITED_MS;
  }

  /** An append without its entries still names the leader, who sends them again. */
  #withoutHeld(group: GroupNumber, from: BrokerId, message: Message): Message {
    if (message.type !== "append" || !this.#options.holdsEntries(group, from)) return message;
    const isEmpty = message.entries.every((entry) => frameIn(entry)?.kind === "noop");
    return isEmpty ? message : { ...message, entries: [] };
  }
}

/** The index of the first stored entry that an append would replace, if there is one. */
function firstConflict({ view, node }: HostedGroup, append: Append): number | undefined {
  const { prevIndex, prevTerm, entries } = append;
  if (prevIndex >= view.lastIndex || append.term < node.term) return undefined;
  if (view.term(prevIndex) !== prevTerm) return undefined;
  return entries.find(({ index, term }) => index <= view.lastIndex && view.term(index) !== term)
    ?.index;
}

function recordBytesOf({ entries }: Append): number {
  let bytes = 0;
  for (const entry of entries) {
    const frame = frameIn(entry);
    if (frame?.kind === "data") bytes += frame.byteLength;
  }
  return bytes;
}

/**
 * Whether a pre-vote request comes from a removed voter. A replica that missed its removal
 * campaigns until its broker deletes it. It must neither wake the group nor delay its elections. An
 * unknown candidate may also be a new voter whose promotion is not applied here yet, so it is
 * ignored only when it lacks a committed entry.
 */
function isOfFormerVoter({ members, node, view }: HostedGroup, request: VoteRequest): boolean {
  if (members.isVoter(request.from)) return false;
  const appliedTerm = view.term(node.appliedIndex);
  const isOfOlderTerm = typeof appliedTerm === "number" && request.lastTerm < appliedTerm;
  return isOfOlderTerm || request.lastIndex < node.appliedIndex;
}
