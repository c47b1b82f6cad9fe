import type { OffsetStore, PositionKey, StoredPosition } from "@stratalog/client";

/** The SDK's mark on an `advanceAll` that need not get all keys. */
export const SOME_KEYS_MARK = { [Symbol.for("stratalog.takesSomeKeys")]: true };

/** What a projection has made of one partition. */
export interface PartitionRows<Row> extends StoredPosition {
  readonly rows: readonly Row[];
}

/**
 * The store of one projection, whose transaction is a list of rows to add. It has no locks that a
 * killed client could keep: of two concurrent transactions, the second fails at its commit.
 */
export class MemoryDatabase<Row> implements OffsetStore<Row[]> {
  /** By "topic/partition". A copy of the map is a backup. */
  partitions = new Map<string, PartitionRows<Row>>();

  get rows(): readonly Row[] {
    return [...this.partitions.values()].flatMap(({ rows }) => rows);
  }

  async advance(key: PositionKey, work: Parameters<OffsetStore<Row[]>["advance"]>[1]) {
    const name = `${key.topic}/${key.partition}`;
    const before = this.partitions.get(name);
    const rows = [...(before?.rows ?? [])];
    const position = await work(rows, before);
    if (this.partitions.get(name) !== before) throw new Error("could not serialize access");
    this.partitions.set(name, { ...position, rows });
  }

  /** Keeps the rows of all partitions in one list, under the name "all". */
  async advanceAll(
    keys: readonly PositionKey[],
    work: Parameters<Required<OffsetStore<Row[]>>["advanceAll"]>[1],
  ) {
    const names = [...keys.map(({ topic, partition }) => `${topic}/${partition}`), "all"];
    const before = names.map((name) => this.partitions.get(name));
    const rows = [...(before.at(-1)?.rows ?? [])];
    const positions = await work(rows, before.slice(0, -1));
    // Instances that only read their positions must not make the working one fail.
    const isSame = ({ offset, origin }: StoredPosition, at: number): boolean =>
      offset === before[at]?.offset && (offset > 0n || origin === before[at].origin);
    if (positions.every(isSame)) return;
    if (names.some((name, at) => this.partitions.get(name) !== before[at]))
      throw new Error("could not serialize access");
    for (const [at, name] of names.entries()) {
      const position = positions[at] ?? { offset: 0n, origin: null, rows };
      this.partitions.set(name, { rows: before[at]?.rows ?? [], ...position });
    }
  }

  static {
    // Like `postgresOffsets`, it gets only some keys in time order.
    Object.assign(Reflect.get(MemoryDatabase.prototype, "advanceAll"), SOME_KEYS_MARK);
  }

  /** Sets an offset by hand, as an operator would. */
  setOffset(name: string, offset: number): void {
    const rows = this.partitions.get(name)?.rows ?? [];
    this.partitions.set(name, { rows, offset: BigInt(offset), origin: null });
  }
}
