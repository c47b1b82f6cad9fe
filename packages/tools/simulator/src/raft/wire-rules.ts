import type { BrokerId } from "@stratalog/base";
import { type FrameCodec } from "@stratalog/raft-host";
import { PEER_MESSAGE } from "@stratalog/raft-host/testing";
import {
  decodeWireMessages,
  type RaftWireMessage,
  type SnapshotPart,
} from "@stratalog/raft-host/testing";
import type { LogInfo, ReplicaLogs } from "./sim-disk.ts";
import { must } from "./violation.ts";

/** A payload that one broker sends to another. */
export interface SentPayload {
  readonly from: BrokerId;
  readonly to: BrokerId;
  /** One of `PEER_MESSAGE`. */
  readonly kind: number;
  readonly payload: Uint8Array;
  readonly codec: FrameCodec;
}

/** The last vote and the highest acknowledgement that one replica sent. */
interface Said {
  vote: { readonly term: number; readonly to: number };
  acknowledged: { readonly term: number; readonly index: number };
}

/**
 * Checks the promises of replicas, which are votes and acknowledgements: each must survive a crash.
 * They are compared with the durable bytes when they are sent, so a missing sync is found without a
 * crash. Where a disk does not know its `durable` log, only `checkRecovered` finds a lost promise.
 */
export class WireRules {
  readonly #logs: (broker: BrokerId, group: number) => ReplicaLogs;
  readonly #votes = new Map<string, number>();
  readonly #leaders = new Map<string, number>();
  readonly #said = new Map<string, Said>();

  constructor(logs: (broker: BrokerId, group: number) => ReplicaLogs) {
    this.#logs = logs;
  }

  /** Checks the bytes that leave a broker. */
  checkPayload({ from, to, kind, payload, codec }: SentPayload): void {
    if (kind !== PEER_MESSAGE.raft) return;
    for (const { group, message } of decodeWireMessages(payload, codec, { from, to })) {
      // Link heartbeats and stop notices promise nothing about a log.
      if (message.type === "link-heartbeat" || message.type === "link-heartbeat-response") continue;
      if (message.type === "stopped") continue;
      this.#check(from, group, message);
    }
  }

  #check(from: BrokerId, group: number, message: RaftWireMessage | SnapshotPart): void {
    const { type } = message;
    if (type === "vote-response" && !message.reject) this.#checkVote(from, group, message);
    if (type === "append-response" && !message.reject) {
      this.#checkAcknowledgement(from, group, message);
    }
    if (type === "append" || type === "heartbeat") {
      this.checkLeader(group, message.term, message.from);
    }
  }

  /** Election safety: one leader per term. */
  checkLeader(group: number, term: number, replica: number): void {
    const key = `${group} ${term}`;
    const known = this.#leaders.getOrInsert(key, replica);
    must(
      known === replica,
      `election safety: ${known} and ${replica} lead group ${group} in term ${term}`,
    );
  }

  /** A process starts on its disk: it must remember its earlier promises. */
  checkRecovered(replica: number, group: number, recovered: LogInfo): void {
    const { vote, acknowledged } = this.#saidBy(replica, group);
    const { term, vote: stored } = recovered.hardState;
    const who = `group ${group} at ${replica}`;
    must(term >= vote.term, `a vote survives a crash: ${who} is back in term ${term}`);
    must(
      term > vote.term || vote.to === 0 || stored === vote.to,
      `a vote survives a crash: ${who}`,
    );
    must(
      term > acknowledged.term || recovered.lastIndex >= acknowledged.index,
      `an acknowledgement survives a crash: ${who} ends at ${recovered.lastIndex}, ` +
        `said ${acknowledged.index}`,
    );
  }

  #saidBy(replica: number, group: number): Said {
    const key = `${replica} ${group}`;
    return this.#said.getOrInsertComputed(key, () => ({
      vote: { term: 0, to: 0 },
      acknowledged: { term: 0, index: 0 },
    }));
  }

  #checkVote(
    from: BrokerId,
    group: number,
    vote: { readonly from: number; readonly to: number; readonly term: number },
  ): void {
    const what = `replica ${vote.from} votes for ${vote.to} in term ${vote.term} of group ${group}`;
    const key = `${group} ${vote.term} ${vote.from}`;
    const known = this.#votes.getOrInsert(key, vote.to);
    must(known === vote.to, `one vote per term: ${what} after ${known}`);
    const said = this.#saidBy(vote.from, group);
    if (vote.term >= said.vote.term) said.vote = { term: vote.term, to: vote.to };
    const { visible, durable } = this.#logs(from, group);
    if (durable === undefined) return;
    // In a later term the stored vote may have been replaced correctly.
    if (visible.hardState.term !== vote.term) return;
    const { term, vote: stored } = durable.hardState;
    must(term === vote.term && stored === vote.to, `votes are durable before they leave: ${what}`);
  }

  #checkAcknowledgement(
    from: BrokerId,
    group: number,
    ack: { readonly from: number; readonly term: number; readonly index: number },
  ): void {
    const said = this.#saidBy(ack.from, group);
    const { index, term } = said.acknowledged;
    if (ack.term > term || (ack.term === term && ack.index > index)) said.acknowledged = ack;
    const { visible, durable } = this.#logs(from, group);
    if (durable === undefined) return;
    // In a later term the entries may have been replaced correctly.
    if (visible.hardState.term !== ack.term) return;
    const what = `replica ${ack.from} acknowledges ${ack.index} of group ${group}`;
    must(durable.lastIndex >= ack.index, `acknowledged entries are durable: ${what}`);
  }
}
