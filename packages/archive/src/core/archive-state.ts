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
/** Running totals of the objects up to an offset. */
const tipFields = { endOffset: count, totalBytes: count, maxTimestampMs: count };

/** A copy of a compacted log below `endOffset`, which stands for the objects up to there. */
const baseShape = shape.exact({
  clusterId: shape.text,
  /** The leader's term and its count of attempts name the folder. */
  term: count,
  attempt: count,
  endOffset: count,
  sizeBytes: count,
  /** `totalBytes` at `endOffset`. */
  replacedBytes: count,
  /** How far the log was compacted. */
  cleanOffset: count,
  madeMs: count,
});

export const archiveStateShape = shape.exact({
  turn: count,
  /** False once the turn has ended. */
  isOn: shape.flag,
  /** The replicas keep all records on their disks, and never read the archive. */
  isWhole: shape.flag,
  begunMs: count,
  /** The cluster ids under which the objects lie, each from an offset on. A restore adds one. */
  homes: shape.list(shape.exact({ clusterId: shape.text, fromOffset: count })),
  /** The partition's first offset. Every record from here to `endOffset` is in the store. */
  startOffset: count,
  ...tipFields,
  /** Compaction may have removed a record for a successor below this offset before its upload. */
  completeOffset: count,
  base: shape.optional(baseShape),
});

const commandShape = shape.tagged({
  /** Begins a turn. In a running one it sets `isWhole`, and the home of further objects. */
  begin: shape.exact({
    turn: count,
    clusterId: shape.text,
    isWhole: shape.flag,
    startOffset: count,
    nowMs: count,
  }),
  /** An object is in the store. */
  uploaded: shape.exact({ firstOffset: count, ...tipFields }),
  /** All objects of a base are in the store. */
  rebased: shape.exact({ base: baseShape }),
  end: shape.exact({}),
});

/** What the replicas of a partition know of its archive. Its size does not grow with the history. */
export type ArchiveState = Shaped<typeof archiveStateShape>;
export type ArchiveBase = Shaped<typeof baseShape>;
export type ArchiveTip = Pick<ArchiveState, keyof typeof tipFields>;
export type ArchiveCommand = Shaped<typeof commandShape>;

/** The offsets whose objects lie under one cluster id. */
export interface ArchiveHome {
  readonly clusterId: string;
  readonly fromOffset: number;
  readonly endOffset: number;
}

/** The state after a command that stands at `offset` in the log. */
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
      const { type: _, firstOffset, ...tip } = command;
      // A deletion may have moved the end into the object, or past it.
      const continues = firstOffset <= state.endOffset && tip.endOffset > state.endOffset;
      return continues ? { ...state, ...tip } : state;
    }
    case "rebased": {
      const completeOffset = Math.max(state.completeOffset, state.endOffset);
      return { ...state, base: command.base, completeOffset };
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

/** The state after the records below an offset were deleted. They need no upload any more. */
export function withDeletion(state: ArchiveState, offset: number): ArchiveState {
  if (offset <= state.startOffset) return state;
  return { ...state, startOffset: offset, endOffset: Math.max(state.endOffset, offset) };
}

/** The homes with their ends. That of the last one is `endOffset`. */
export function homesOf({ homes }: ArchiveState, endOffset: number): readonly ArchiveHome[] {
  return homes.map(({ clusterId, fromOffset }, at) => {
    return { clusterId, fromOffset, endOffset: homes[at + 1]?.fromOffset ?? endOffset };
  });
}

/** The home of an offset that is at least the start. */
export function homeOf(state: ArchiveState, offset: number): ArchiveHome {
  const home = homesOf(state, state.endOffset).findLast(({ fromOffset }) => fromOffset <= offset);
  return present(home, `the home of offset ${offset}`);
}

/** Objects that end at or below this offset are deleted, or a base stands for them. */
export function floorOf({ startOffset, base }: ArchiveState): number {
  return Math.max(startOffset, base?.endOffset ?? 0);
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
