import type { GroupNumber } from "@stratalog/base";
import { decodeGroupValues, encodeGroupValues } from "./group-values.ts";

/** A group that the sender leads, and its term. */
export interface LedGroup {
  readonly group: GroupNumber;
  readonly term: number;
}

/** Encodes the groups that a broker leads. Groups beyond the limit of one message are left out. */
export function encodeLedGroups(groups: readonly LedGroup[]): Uint8Array {
  return encodeGroupValues(groups.map(({ group, term }) => ({ group, value: term })));
}

/** The entries, or undefined when the bytes are invalid. */
export function decodeLedGroups(bytes: Uint8Array): readonly LedGroup[] | undefined {
  return decodeGroupValues(bytes)?.map(({ group, value }) => ({ group, term: value }));
}
