import { isError } from "@stratalog/base";
import type { Base64, NamedPartitions } from "@stratalog/groups";

// What consumers send each other in JoinGroup and SyncGroup: a version, then the fields below, then
// further fields that are not read here. Only describing a group and deleting offsets parse these
// bytes. Malformed bytes count as an empty list.

/** Reads 16- and 32-bit lengths and texts from the front. A read past the end throws RangeError. */
class ClientBytes {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Base64) {
    this.#bytes = Buffer.from(bytes, "base64");
  }

  int16(): number {
    this.#at += 2;
    return this.#bytes.readInt16BE(this.#at - 2);
  }

  int32(): number {
    this.#at += 4;
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  text(): string {
    const length = this.int16();
    const start = this.#at;
    this.#at += length;
    if (length < 0 || this.#at > this.#bytes.length) throw new RangeError("a string is truncated");
    return this.#bytes.toString("utf8", start, this.#at);
  }

  list<T>(read: () => T): readonly T[] {
    const items: T[] = [];
    for (let left = this.int32(); left > 0; left--) items.push(read());
    return items;
  }
}

function read<T>(bytes: Base64, fields: (source: ClientBytes) => readonly T[]): readonly T[] {
  const source = new ClientBytes(bytes);
  try {
    // Skips the version.
    source.int16();
    return fields(source);
  } catch (error) {
    if (isError(error) && error.name === "RangeError") return [];
    throw error;
  }
}

/** The topics in a consumer's subscription. */
export function topicsOfSubscription(metadata: Base64): readonly string[] {
  return read(metadata, (source) => source.list(() => source.text()));
}

/** The partitions in a consumer's assignment. */
export function partitionsOfAssignment(assignment: Base64): readonly NamedPartitions[] {
  return read(assignment, (source) =>
    source.list(() => ({
      topic: source.text(),
      partitions: source.list(() => source.int32()),
    })),
  );
}
