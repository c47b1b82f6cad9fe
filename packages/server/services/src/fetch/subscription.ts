import type { TimeRange } from "@stratalog/base";
import type { PartitionBounds, PartitionService } from "@stratalog/partition";

/** One partition of a consume stream. Only its session changes it. */
export interface PartitionSubscription {
  /** Id chosen by the client. */
  readonly id: number;
  readonly topic: string;
  readonly replica: PartitionService;
  readonly leaderEpoch: number | undefined;
  readonly readerChecks: boolean;
  readonly readsBlocks: boolean;
  readonly rack: string | undefined;
  /** Next offset to read. */
  offset: number;
  readonly times: TimeRange | undefined;
  /** Number of the client's last seek. Results of reads from before it are dropped. */
  generation: number;
  /** Bytes that this subscription may still be sent; infinite if it has no credit of its own. */
  creditBytes: number;
  isPaused: boolean;
  /** At most one read runs at a time, so that pushes stay in order. */
  isReading: boolean;
  /**
   * The partition changed or the client seeked while a read was running, so another must follow.
   */
  hasChanged: boolean;
  /** Whether the subscription waits in the session's queue. */
  isQueued: boolean;
  /** The bounds that the client has last received; undefined if even an empty push is due. */
  announced: PartitionBounds | undefined;
  stopListening: () => void;
}

/** Whether `bounds` show that the client now waits for another transaction, or for none. */
export function hasOtherHolder(announced: PartitionBounds, bounds: PartitionBounds): boolean {
  if (bounds.oldestOpen !== announced.oldestOpen) return true;
  return bounds.oldestOpen !== undefined && bounds.stableOffset !== announced.stableOffset;
}

/** Whether the client wants no batches of a subscription for now. */
export function isHeldBack({ isPaused, creditBytes }: PartitionSubscription): boolean {
  return isPaused || creditBytes <= 0;
}

/** A partition that the client subscribes to. */
export interface SubscribeRequest {
  readonly id: number;
  readonly topic: string;
  readonly partition: number;
  readonly topicId?: string;
  readonly offset: number;
  readonly leaderEpoch?: number;
  /** The client verifies checksums, and subscribes again without this when one is wrong. */
  readonly readerChecks?: boolean;
  /** The client opens blocks of compressed history itself. */
  readonly readsBlocks?: boolean;
  /** The client's rack, if it can continue at a follower there. */
  readonly rack?: string | undefined;
  /** The client wants only the records of these times. */
  readonly times?: TimeRange | undefined;
  /** Credit of this subscription alone. Default: it needs only the stream's credit. */
  readonly creditBytes?: number | undefined;
}

/** A subscription that has not been read yet. */
export function newSubscription(
  request: SubscribeRequest,
  replica: PartitionService,
  { mayRecode, creditBytesMax }: { readonly mayRecode: boolean; readonly creditBytesMax: number },
): PartitionSubscription {
  const { creditBytes } = request;
  return {
    id: request.id,
    topic: request.topic,
    replica,
    leaderEpoch: request.leaderEpoch,
    // Recoding would give a damaged batch a good checksum.
    readerChecks: request.readerChecks === true && !mayRecode,
    // A block may have batches that the client cannot read.
    readsBlocks: request.readsBlocks === true && !mayRecode,
    rack: request.rack,
    times: request.times,
    offset: request.offset,
    generation: 0,
    creditBytes: creditBytes === undefined ? Infinity : Math.min(creditBytes, creditBytesMax),
    isPaused: false,
    isReading: false,
    hasChanged: false,
    isQueued: false,
    announced: undefined,
    stopListening: () => {},
  };
}

/** Batches or an error of one subscription. */
export type ConsumePush =
  | {
      readonly id: number;
      readonly generation: number;
      readonly batches: readonly Uint8Array[];
      /** In place of `batches`. */
      readonly blocks?: readonly Uint8Array[];
      /** The size of the batches in `blocks`. */
      readonly plainBytes?: number;
      readonly nextOffset: number;
      readonly abortedCount: number;
      readonly bounds: PartitionBounds;
      /** Of the topic. Present after a subscribe or seek, and when it has grown. */
      readonly partitionCount?: number | undefined;
      /** The subscription has ended, and the client continues at this broker. */
      readonly readReplica?: number;
      /** Called once the batches were copied; see `FetchResult`. */
      readonly release?: (() => void) | undefined;
    }
  | { readonly id: number; readonly generation: number; readonly error: unknown };
