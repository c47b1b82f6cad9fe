// Words for a condition or a message id, from this SDK and from other event stores and queues. A call
// that stores records honours or refuses each: ignoring one would store a record unchecked.

const CONDITION_WORDS = [
  "expected",
  "expect",
  "expectedRevision",
  "expectedVersion",
  "expectedStreamVersion",
  "expectedOffset",
  "expectedSequence",
  "expectedState",
  "streamState",
  "ifMatch",
  "ifNoneMatch",
  "ifNotExists",
];

export const ID_WORDS = [
  "id",
  "ids",
  "messageId",
  "msgId",
  "idempotencyKey",
  "deduplicationId",
  "messageDeduplicationId",
  "dedupId",
  "dedupeId",
];

/** The same advice for each word for a condition. A word with a rule is not refused. */
export function conditionWords(advice: string): Readonly<Record<string, string>> {
  return wordsWith(CONDITION_WORDS, advice);
}

/** The same for the words for a message id. */
export function idWords(advice: string): Readonly<Record<string, string>> {
  return wordsWith(ID_WORDS, advice);
}

/** The same advice for each of the words. */
export function wordsWith(words: readonly string[], advice: string): Record<string, string> {
  return Object.fromEntries(words.map((word) => [word, advice]));
}
