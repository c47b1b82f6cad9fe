import {
  decodeJson,
  encodeJson,
  present,
  type Shape,
  shape,
  type Shaped,
  unreachable,
  unreadable,
} from "@stratalog/base";

/** The first byte of the archive's commands in a partition's log. JSON follows. */
const COMMAND_TAG = 0x03;

const count = shape.integer(0);
/**
 * The end of the archive, with the total size and the largest timestamp of everything before it.
 */
const tipFields = { endOffset: count, totalBytes: count, maxTimestampMs: count };

/**
 * A base is a copy of a log below `endOffset`, made after compaction or an erasure. It replaces all
 * objects up to there.
 */
const baseShape = shape.exact({
  clusterId: shape.text,
  /** The base's folder is named after the leader's term and its attempt within that term. */
  term: count,
  attempt: count,
  endOffset: count,
  sizeBytes: count,
  /** The archive's `totalBytes` at `endOffset`, which is the size of what the base replaces. */
  replacedBytes: count,
  /** The offset up to which the log was compacted when the base was made. */
  cleanOffset: count,
  madeMs: count,
  /** The base has no record that an erasure mark below this offset removes. */
  erasedOffset: shape.optional(count),
});

export const archiveStateShape = shape.exact({
  /** The stored form of `ArchiveSettings.generation`. */
  turn: count,
  /** False once this generation of the archive has ended. */
  isOn: shape.flag,
  /** The stored form of `ArchiveSettings.keepsLocalCopy`. Such replicas never read the archive. */
  isWhole: shape.flag,
  begunMs: count,
  /**
   * The cluster prefixes: each names the cluster id under which the objects lie from `fromOffset`
   * on. A restore or a recovery gives the cluster a new id, and so adds an entry.
   */
  homes: shape.list(shape.exact({ clusterId: shape.text, fromOffset: count })),
  /** The partition's first offset. Every record from here to `endOffset` is in the store. */
  startOffset: count,
  ...tipFields,
  /** Below this offset, compaction may have removed a record before it was uploaded. */
  completeOffset: count,
  base: shape.optional(baseShape),
  /**
   * The end of the archive that `renew` has replaced. Until `endOffset` is back there, a replica
   * may lack records that are not uploaded yet.
   */
  lostEndOffset: shape.optional(count),
  /** Offsets that a restore has given up. They are sorted and do not touch. */
  gaps: shape.optional(shape.list(shape.exact({ fromOffset: count, endOffset: count }))),
  /** The offsets that have records far in the future of their upload, which no name tells of. */
  ahead: shape.optional(
    shape.exact({ fromOffset: count, endOffset: count, maxTimestampMs: count }),
  ),
  /** What the partition remembered of its deleted records. Only a restore point keeps this current. */
  deleted: shape.optional(shape.exact({ offset: count, spans: shape.list(shape.integer(-1)) })),
});

const commandShape = shape.tagged({
  /**
   * Begins a generation. If one is running, this updates `isWhole` and sets the cluster id under
   * which further objects are stored.
   */
  begin: shape.exact({
    turn: count,
    clusterId: shape.text,
    isWhole: shape.flag,
    startOffset: count,
    nowMs: count,
  }),
  /** Records that an object has been stored. `aheadMs` is its newest time, if that is far ahead. */
  uploaded: shape.exact({ firstOffset: count, ...tipFields, aheadMs: shape.optional(count) }),
  /** Records that all objects of a base have been stored. */
  rebased: shape.exact({ base: baseShape }),
  end: shape.exact({}),
  /**
   * Replaces a generation with an empty one, because its store is lost or it cannot end yet. It
   * deletes no record.
   */
  renew: shape.exact({ turn: count, clusterId: shape.text, nowMs: count }),
});

/**
 * The replicated state of a partition's archive. Its size does not grow with the history. It is
 * stored as JSON in snapshots and in the bucket, so its keys must not be renamed.
 */
export type ArchiveState = Shaped<typeof archiveStateShape>;
export type ArchiveBase = Shaped<typeof baseShape>;
export type ArchiveTip = Pick<ArchiveState, keyof typeof tipFields>;
export type ArchiveCommand = Shaped<typeof commandShape>;

/** A range of offsets, and the cluster id that the names of its objects begin with. */
export interface ClusterPrefix {
  readonly clusterId: string;
  readonly fromOffset: number;
  readonly endOffset: number;
}

/** Returns the state after applying the command that is at `offset` in the log. */
export function applyArchiveCommand(
  state: ArchiveState | undefined,
  command: ArchiveCommand,
  offset: number,
): ArchiveState | undefined {
  if (state?.isOn !== true) return command.type === "begin" ? begun(command, offset) : state;
  switch (command.type) {
    case "begin": {
      const { clusterId, isWhole } = command;
      const isMoved = state.homes.at(-1)?.clusterId !== clusterId;
      const added = isMoved ? [{ clusterId, fromOffset: state.endOffset }] : [];
      return { ...state, isWhole, homes: [...state.homes, ...added] };
    }
    case "uploaded": {
      const { type: _, firstOffset, aheadMs, ...tip } = command;
      // A deletion of records may have moved the archive's end into this object, or past it.
      const continues = firstOffset <= state.endOffset && tip.endOffset > state.endOffset;
      if (!continues) return state;
      if (aheadMs === undefined) return { ...state, ...tip };
      const { fromOffset = firstOffset, maxTimestampMs = 0 } = remainingAhead(state) ?? {};
      const newest = {
        endOffset: tip.endOffset,
        maxTimestampMs: Math.max(maxTimestampMs, aheadMs),
      };
      return { ...state, ...tip, ahead: { fromOffset, ...newest } };
    }
    case "rebased": {
      const completeOffset = Math.max(state.completeOffset, state.endOffset);
      return { ...state, base: command.base, completeOffset };
    }
    case "renew": {
      if (command.turn <= state.turn) return state;
      const { isWhole, startOffset } = state;
      const empty = begun({ ...command, type: "begin", isWhole, startOffset }, offset);
      return isWhole ? empty : { ...empty, lostEndOffset: replicatedFrom(state) };
    }
    case "end":
      return state.isWhole || state.startOffset >= state.endOffset
        ? { ...state, isOn: false }
        : state;
    default:
      return unreachable(command, "command of the archive");
  }
}

function begun(command: Extract<ArchiveCommand, { type: "begin" }>, offset: number): ArchiveState {
  const { turn, clusterId, isWhole, startOffset, nowMs: begunMs } = command;
  const homes = [{ clusterId, fromOffset: startOffset }];
  const tip = { endOffset: startOffset, totalBytes: 0, maxTimestampMs: 0 };
  return { turn, isOn: true, isWhole, begunMs, homes, startOffset, ...tip, completeOffset: offset };
}

/** The state's `ahead`, unless all of those records are deleted. */
export function remainingAhead({ ahead, startOffset }: ArchiveState): ArchiveState["ahead"] {
  return ahead !== undefined && ahead.endOffset > startOffset ? ahead : undefined;
}

/** No replica has dropped the records from the returned offset on from its disk. */
export function replicatedFrom({ endOffset, lostEndOffset = 0 }: ArchiveState): number {
  return Math.max(endOffset, lostEndOffset);
}

/** Returns the state after the records below `offset` were deleted. Those need no upload. */
export function withDeletion(state: ArchiveState, offset: number): ArchiveState {
  if (offset <= state.startOffset) return state;
  return { ...state, startOffset: offset, endOffset: Math.max(state.endOffset, offset) };
}

/**
 * Returns the state's cluster prefixes with their end offsets. The last one ends at `endOffset`.
 */
export function clusterPrefixesOf(
  { homes }: ArchiveState,
  endOffset: number,
): readonly ClusterPrefix[] {
  return homes.map(({ clusterId, fromOffset }, at) => {
    return { clusterId, fromOffset, endOffset: homes[at + 1]?.fromOffset ?? endOffset };
  });
}

/** Returns the cluster prefix that holds `offset`, which must not be below the archive's start. */
export function clusterPrefixAt(state: ArchiveState, offset: number): ClusterPrefix {
  const prefix = clusterPrefixesOf(state, state.endOffset).findLast(
    ({ fromOffset }) => fromOffset <= offset,
  );
  return present(prefix, `the cluster prefix of offset ${offset}`);
}

/**
 * Objects that end at or below the returned offset are obsolete: deleted, or replaced by a base.
 */
export function obsoleteEndOf({ startOffset, base }: ArchiveState): number {
  return Math.max(startOffset, base?.endOffset ?? 0);
}

/** Whether a base that records this erased offset is needed to take records out of the archive. */
export function owesBase({ startOffset, endOffset, base }: ArchiveState, erasedOffset: number) {
  return startOffset < endOffset && erasedOffset > (base?.erasedOffset ?? 0);
}

export function isArchiveCommand(payload: Uint8Array): boolean {
  return payload[0] === COMMAND_TAG;
}

export function encodeArchiveCommand(command: ArchiveCommand): Uint8Array {
  return Uint8Array.of(COMMAND_TAG, ...encodeJson(command));
}

export function decodeArchiveCommand(payload: Uint8Array): ArchiveCommand {
  return decoded("a command of the archive", payload.subarray(1), commandShape);
}

export function decodeArchiveState(bytes: Uint8Array): ArchiveState {
  return decoded("the state of an archive", bytes, archiveStateShape);
}

function decoded<T>(what: string, bytes: Uint8Array, of: Shape<T>): T {
  const decoding = decodeJson(bytes, of);
  if (!decoding.ok) throw unreadable(what, decoding);
  return decoding.value;
}
