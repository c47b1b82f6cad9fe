import { CodedError } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";

/** A dead letter from a topic with a key index, and the place of its original. */
export interface EntityLetter {
  readonly topic: string;
  readonly offset: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** The offsets of a key's newest event and of its newest deletion, or −1. */
interface Newest {
  event: number;
  deletion: number;
}

/**
 * A copy becomes the newest record of its key. So this rejects with INVALID_REQUEST for a deletion
 * whose entity has had events since, and for an event whose entity was deleted or erased since.
 */
export async function refuseOutdatedLetters(
  client: Stratalog,
  letters: readonly EntityLetter[],
  signal: AbortSignal,
): Promise<void> {
  for (const topic of new Set(letters.map((letter) => letter.topic))) {
    const own = letters.filter((letter) => letter.topic === topic);
    const newest = new Map<string, Newest>();
    for await (const record of client.replay({ topic, keys: own.map(({ key }) => key), signal })) {
      const name = nameOf(record.keyBytes);
      const found = newest.getOrInsert(name, { event: -1, deletion: -1 });
      found[record.valueBytes === null ? "deletion" : "event"] = record.position;
    }
    for (const { key, value, offset } of own) {
      const { event = -1, deletion = -1 } = newest.get(nameOf(key)) ?? {};
      if (value === null && event > Math.max(offset, deletion))
        throw refusal(topic, offset, "a deletion, and would delete its entity's newer events");
      if (value !== null && deletion > offset)
        throw refusal(topic, offset, "an event, and would undo its entity's deletion or erasure");
    }
  }
}

function nameOf(key: Uint8Array | null): string {
  return Buffer.from(key ?? []).toString("latin1");
}

function refusal(topic: string, offset: number, what: string): CodedError {
  const message =
    `the dead letter from offset ${offset} of ${topic} is ${what}. Handle it with a consumer of ` +
    'the dead-letter topic. "--indexed skip" skips such letters, and --max limits how many';
  return new CodedError("INVALID_REQUEST", message, { details: { topic } });
}
