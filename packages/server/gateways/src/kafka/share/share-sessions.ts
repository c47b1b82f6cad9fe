import { CodedError } from "@stratalog/base";
import { KAFKA_ERRORS, type RequestOf, type shareFetchApi } from "@stratalog/kafka-protocol";
import type { KafkaClient } from "../handler.ts";
import type { ErrorFields } from "./share-errors.ts";

/** The epoch of a request that opens a session. */
export const OPEN = 0;
/** The epoch of a session's last request. */
export const CLOSE = -1;
/** Largest int32. Epochs wrap from here to 1. */
const EPOCH_MAX = 0x7fff_ffff;
const SESSION_PARTITIONS_MAX = 10_000;

/** A member of a share group as its requests name it. */
export interface SessionOwner {
  readonly groupId: string;
  readonly worker: string;
}

/** The partitions that a member fetches from this broker. */
export class ShareSession {
  /** By the ids of their topics. */
  readonly partitions = new Map<string, Set<number>>();
  readonly owner: SessionOwner;
  nextEpoch = 1;

  constructor(owner: SessionOwner) {
    this.owner = owner;
  }

  /** Adds and forgets the partitions that a fetch names. Throws INVALID_REQUEST above the bound. */
  update({ topics, forgottenTopicsData }: RequestOf<typeof shareFetchApi>): void {
    for (const { topicId, partitions } of topics) {
      const known = this.partitions.get(topicId) ?? new Set();
      for (const { partitionIndex } of partitions) known.add(partitionIndex);
      if (known.size > 0) this.partitions.set(topicId, known);
    }
    for (const { topicId, partitions } of forgottenTopicsData) {
      const known = this.partitions.get(topicId);
      for (const partition of partitions) known?.delete(partition);
      if (known?.size === 0) this.partitions.delete(topicId);
    }
    const count = [...this.partitions.values()].reduce((sum, { size }) => sum + size, 0);
    if (count <= SESSION_PARTITIONS_MAX) return;
    const message = `a member fetches at most ${SESSION_PARTITIONS_MAX} partitions from one broker`;
    throw new CodedError("INVALID_REQUEST", message);
  }
}

/**
 * The share sessions of a listener. Each connection has at most one, which ends with it. A session
 * holds no locks: those are the partitions', so a member that connects again still has its records.
 */
export class ShareSessions {
  readonly #byClient = new WeakMap<KafkaClient, ShareSession>();

  open(client: KafkaClient, owner: SessionOwner): ShareSession {
    const session = new ShareSession(owner);
    this.#byClient.set(client, session);
    return session;
  }

  /** The connection's session, if it is this member's. */
  find(client: KafkaClient, { groupId, worker }: SessionOwner): ShareSession | undefined {
    const session = this.#byClient.get(client);
    return session?.owner.groupId === groupId && session.owner.worker === worker
      ? session
      : undefined;
  }

  close(client: KafkaClient): void {
    this.#byClient.delete(client);
  }
}

/** Counts a request of a session. Returns the error for one that is out of sequence. */
export function countRequest(session: ShareSession, epoch: number): ErrorFields | undefined {
  if (epoch === CLOSE) return undefined;
  const { nextEpoch } = session;
  if (epoch !== nextEpoch) return wrongEpoch(`the session is at epoch ${nextEpoch}, not ${epoch}`);
  session.nextEpoch = (nextEpoch % EPOCH_MAX) + 1;
  return undefined;
}

/** The error after which a client opens another session. */
export function wrongEpoch(errorMessage: string): ErrorFields {
  return { errorCode: KAFKA_ERRORS.INVALID_SHARE_SESSION_EPOCH, errorMessage };
}
