/**
 * What the states of a partition were computed from. A transform commits it as the metadata of each
 * input's offset, and a reset and a restore add what they know.
 */
export interface StatesBasis {
  /** The origin of the topic of the states, which ends with that topic's id. */
  readonly states: string;
  /** The origin of the input topic. */
  readonly input: string;
  readonly partitionCount: number;
  /** The offset that the transform has committed. A reset leaves it as it is. */
  readonly offset: number;
  /**
   * The sum of the input offsets at the states' last change, which their last record has too. So
   * restored states show whether they are complete. Release 0.11.0 leaves it out.
   */
  readonly changedAt?: number | undefined;
  /** Where a restore has ended the input. New records use the offsets from there on again. */
  readonly restoredEnd?: number | undefined;
  /** Whether an operator has set the offset since the commit, and since any restore. */
  readonly isReset?: boolean | undefined;
}

/** Release 0.11.0 reads the first four fields. The notes of the transform may follow the basis. */
const BASIS = /^states (\S+) (\S+) (\d+) (\d+)(?: changed=(\d+))?(?: end=(\d+))?( reset)?/;

/** The start of an offset's metadata. */
export function basisText(basis: StatesBasis): string {
  const { states, input, partitionCount, offset, changedAt, restoredEnd, isReset } = basis;
  return (
    `states ${states} ${input} ${partitionCount} ${offset}` +
    (changedAt === undefined ? "" : ` changed=${changedAt}`) +
    (restoredEnd === undefined ? "" : ` end=${restoredEnd}`) +
    (isReset === true ? " reset" : "")
  );
}

/** Undefined unless a transform with states has written the metadata. */
export function basisIn(metadata: string): StatesBasis | undefined {
  const found = BASIS.exec(metadata);
  if (found === null) return undefined;
  const [, states = "", input = "", partitionCount, offset, changedAt, restoredEnd, reset] = found;
  return {
    states,
    input,
    partitionCount: Number(partitionCount),
    offset: Number(offset),
    changedAt: changedAt === undefined ? undefined : Number(changedAt),
    restoredEnd: restoredEnd === undefined ? undefined : Number(restoredEnd),
    isReset: reset !== undefined,
  };
}

/** An offset's metadata after a reset. It is empty unless it has a basis. */
export function basisAfterReset(metadata: string): string {
  return changedBasis(metadata, { isReset: true });
}

/** An offset's metadata once its partition is restored up to an end. Empty unless it has a basis. */
export function basisAfterRestore(metadata: string, restoredEnd: number): string {
  return changedBasis(metadata, { restoredEnd, isReset: false });
}

/**
 * Whether an offset's metadata says that states are stored in a topic or, without `isStore`,
 * computed from it.
 */
export function hasStatesOf(
  metadata: string,
  { topicId, isStore }: { readonly topicId: string; readonly isStore: boolean },
): boolean {
  const basis = basisIn(metadata);
  const isOfTopic = (origin = ""): boolean => origin.endsWith(`/${topicId}`);
  return isOfTopic(basis?.states) || (!isStore && isOfTopic(basis?.input));
}

function changedBasis(metadata: string, change: Partial<StatesBasis>): string {
  const basis = basisIn(metadata);
  if (basis === undefined) return "";
  return basisText({ ...basis, ...change }) + metadata.replace(BASIS, "");
}
