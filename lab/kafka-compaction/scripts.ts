import { encodeUtf8, type Random } from "@stratalog/base";
import { BatchBuilder, compressBatch } from "@stratalog/record-batch";

type Config = Readonly<Record<string, string>>;

/** One operation on a topic of one partition. */
export type Step =
  { readonly produce: Uint8Array } | { readonly set: Config } | { readonly deleteBefore: number };

/** Operations for both systems. */
export interface Script {
  readonly topic: string;
  readonly config: Config;
  readonly steps: readonly Step[];
}

const HOUR_MS = 3_600_000;
const EAGER = { "max.compaction.lag.ms": "100", "min.cleanable.dirty.ratio": "0" };
const COMPACT = { "cleanup.policy": "compact", ...EAGER };
const EXPIRING = { ...COMPACT, "delete.retention.ms": "0" };
const CODECS = ["none", "gzip", "zstd"] as const;

/** Records in a batch; null is no key, or a tombstone. */
type Records = readonly (readonly [key: string | null, value: string | null])[];

/** Builds batches whose times rise from two hours ago. */
class Batches {
  timestampMs = Date.now() - 2 * HOUR_MS;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  async of(...records: Records): Promise<Step> {
    const builder = new BatchBuilder();
    const bytesOf = (text: string | null) => (text === null ? null : encodeUtf8(text));
    for (const [key, value] of records) {
      const headers = [{ key: "was", value: bytesOf(key) }];
      const timestampMs = this.timestampMs++;
      builder.append({ key: bytesOf(key), value: bytesOf(value), headers, timestampMs });
    }
    const codec = CODECS[this.#random.below(CODECS.length)] ?? "none";
    return { produce: await compressBatch(builder.build(), codec) };
  }

  /** Updates and deletions of 200 keys, with an empty key and empty values among them. */
  random(): Promise<readonly Step[]> {
    const random = this.#random;
    const record = (): Records[number] => [
      String(random.below(200) || ""),
      random.below(4) === 0 ? null : String(random.uint32()).repeat(random.below(4)),
    ];
    const batch = () => this.of(...Array.from({ length: 1 + random.below(40) }, record));
    return Promise.all(Array.from({ length: 40 }, batch));
  }

  /** Kafka closes a segment only for a later record, and never compacts the open one. */
  last(): Promise<Step> {
    this.timestampMs += 10_000;
    return this.of(["last", "record"]);
  }
}

/** Kafka removes expired tombstones only when new records start another compaction. */
export function laterRecord(): Step {
  const builder = new BatchBuilder();
  builder.append({ key: encodeUtf8("later"), value: encodeUtf8(""), timestampMs: Date.now() });
  return { produce: builder.build() };
}

export async function scriptsOf(random: Random): Promise<readonly Script[]> {
  const batches = new Batches(random);
  const script = async (topic: string, config: Config, ...middle: readonly Step[]) => {
    const steps = [...(await batches.random()), ...middle, ...(await batches.random())];
    return { topic, config, steps: [...steps, await batches.last()] };
  };
  const keyless = await batches.of(["a", "1"], [null, "2"]);
  const lagging = {
    ...COMPACT,
    "min.compaction.lag.ms": `${HOUR_MS}`,
    "max.compaction.lag.ms": `${HOUR_MS}`,
  };
  const young = new Batches(random);
  young.timestampMs = Date.now();
  const contradicting = { set: { "min.compaction.lag.ms": "101" } };
  return [
    await script("tombstones-stay", COMPACT),
    await script("tombstones-expire", EXPIRING),
    await script("policy-changed", {}, { set: EXPIRING }),
    await script("refusals", COMPACT, keyless, { deleteBefore: 5 }, contradicting),
    await script("retention-ignored", { ...COMPACT, "retention.ms": "1", "retention.bytes": "1" }),
    await script(
      "both-policies",
      { ...EAGER, "cleanup.policy": "compact,delete" },
      { deleteBefore: 555 },
    ),
    { topic: "too-young", config: lagging, steps: await young.random() },
    await script("keyless-before", {}, keyless, { set: COMPACT }),
  ];
}
