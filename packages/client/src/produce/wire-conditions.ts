import {
  type AppendResult,
  type BatchAppend,
  expectedToWire,
  type Input,
} from "@stratalog/protocol";
import type { Objections } from "./core/append-verdicts.ts";
import type { AppendCondition, ProduceBatch } from "./core/produce-batch.ts";

/**
 * Brokers refuse more keys or records in the scopes of a batch. So large an append is alone in its
 * batch, and its further ids still count under their own keys.
 */
const SCOPE_ITEMS_MAX = 10_000;

/** The fields of a request that carry a batch's condition. */
export function conditionToWire({ offset, revision, keys }: AppendCondition): Input<BatchAppend> {
  return {
    expectedOffset: offset,
    expectedRevision: keys === undefined ? expectedToWire(revision) : { listed: true },
    conditions: keys?.map(({ key, expected }) => ({ key, expected: expectedToWire(expected) })),
  };
}

/** The fields of a request that have the broker check a batch's message ids. */
export function idCheckToWire({ appends = [] }: ProduceBatch): Input<BatchAppend> {
  let endIndex = 0;
  const idScopes = appends.flatMap(({ idKeys, idIndexes, recordCount }) => {
    const first = endIndex;
    endIndex += recordCount;
    if (idKeys === undefined) return [];
    const recordIndexes = idIndexes.slice(0, SCOPE_ITEMS_MAX).map((at) => first + at);
    return { keys: idKeys.slice(0, SCOPE_ITEMS_MAX), recordIndexes };
  });
  return { checkMessageIds: true, idsByKey: true, idScopes };
}

/** The message ids and conditions that a refusal names. Undefined if it is about neither. */
export function objectionsOf({
  error,
  knownIds,
  failedConditions,
}: AppendResult): Objections | undefined {
  if (error?.code !== "MESSAGE_ID_CONFLICT" && failedConditions.length === 0) return undefined;
  return {
    known: new Map(knownIds.map((one) => [one.recordIndex, one.offset])),
    failed: new Map(
      failedConditions.map((one) => [one.conditionIndex, one.actualRevision ?? "none"]),
    ),
  };
}
