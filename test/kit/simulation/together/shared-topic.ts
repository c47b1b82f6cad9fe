import { encodeUtf8 } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import type { Dice } from "@stratalog/simulator";
import {
  ACCEPTS_EVERY_LOSS,
  ARCHIVED,
  COMPACTED,
  COMPRESSED,
  type TopicPlan,
} from "../runner/world.ts";

export const ID_WINDOW_MS = 1_000;
const ERASES_IN_WINDOW = { "erasure.ms": String(ID_WINDOW_MS) };

/** Each feature with the settings that it may have, in an order in which they can be turned on. */
const SETTINGS = {
  compression: [COMPRESSED, { ...COMPRESSED, "segment.compression.delay.ms": "500" }],
  transactions: [{}],
  // With `delete` as well, retention applies too.
  compaction: [{ ...COMPACTED, "cleanup.policy": "compact,delete" }],
  "key index": [{ "index.keys": "true", ...ACCEPTS_EVERY_LOSS }],
  "message ids": [{ "message.id.window.ms": String(ID_WINDOW_MS) }],
  queue: [{}],
  erasure: [{ "erasure.ms": String(2 * ID_WINDOW_MS) }, ERASES_IN_WINDOW],
  archive: [ARCHIVED, { ...ARCHIVED, "local.retention.ms": "300" }],
  retention: [
    { "retention.ms": "3000" },
    { "retention.ms": "1000", "retention.bytes": "3000" },
    { "retention.bytes": "2000" },
    { "retention.bytes": "6000", "retention.ms": "5000" },
  ],
};

export type Feature = keyof typeof SETTINGS;

const FEATURES = Object.keys(SETTINGS) as readonly Feature[];
const REFUSED_PAIRS: readonly (readonly [Feature, Feature])[] = [
  ["compaction", "queue"],
  ["transactions", "key index"],
  ["transactions", "erasure"],
];
/** What cannot be turned on after a feature. */
const EARLIER: Partial<Record<Feature, readonly Feature[]>> = {
  "key index": ["compaction"],
  erasure: ["key index"],
  archive: ["compaction", "key index"],
};

/** Whether these settings of a feature keep brokers from compressing further segments. */
export function endsCompression(settings: Readonly<Record<string, string>>): boolean {
  return ["cleanup.policy", "retention.ms", "local.retention.ms"].some((name) => name in settings);
}

/** The names of all allowed pairs among some features. */
export function pairsOf(features: Iterable<Feature> = FEATURES): readonly string[] {
  const sorted = FEATURES.filter((each) => new Set(features).has(each));
  return sorted.flatMap((first, at) =>
    sorted
      .slice(at + 1)
      .filter((second) => !REFUSED_PAIRS.some(([a, b]) => a === first && b === second))
      .map((second) => `${first} with ${second}`),
  );
}

/** A topic with any allowed combination of features, which several workloads use at once. */
export class SharedTopic implements TopicPlan {
  readonly name: string;
  readonly partitionCount: number;
  readonly config: Record<string, string> = {};
  readonly deletable: "records" | undefined;
  /** A topic that has yet to get features is protected only after those. */
  readonly protection: "none" | "from the start" | "later" = "none";
  /** Its erasures do not wait for the deduplication window, and so end message ids early. */
  readonly erasesInWindow: boolean = false;
  /** The features that an operator has yet to turn on, with their settings. */
  readonly later = new Map<Feature, Record<string, string>>();
  /** The features that a workload has seen at work. */
  readonly acted = new Set<Feature>();
  /** It is backed up from the start, so it may get an index or compaction afterwards. */
  hasDefaultBackup = false;
  readonly #features: ReadonlySet<Feature>;

  /** With compression, the features that end it come later, and so meet compressed segments. */
  constructor(name: string, dice: Dice, isCompressed: boolean) {
    const features = new Set(
      FEATURES.filter((each) => (each === "compression" ? isCompressed : dice.oneIn(2))),
    );
    if (features.has("erasure")) features.add("key index");
    for (const pair of REFUSED_PAIRS) {
      if (pair.every((each) => features.has(each))) features.delete(dice.pick(pair));
      if (!features.has("key index")) features.delete("erasure");
    }
    for (const feature of FEATURES.filter((each) => features.has(each))) {
      const settings = dice.pick(SETTINGS[feature] as readonly Record<string, string>[]);
      if (settings === ERASES_IN_WINDOW) this.erasesInWindow = true;
      const mustWait =
        EARLIER[feature]?.some((each) => this.later.has(each)) === true ||
        (isCompressed && endsCompression(settings));
      if (mustWait || dice.oneIn(5)) this.later.set(feature, settings);
      else Object.assign(this.config, settings);
    }
    this.name = name;
    this.partitionCount = dice.pick([1, 1, 2]);
    if (dice.oneIn(3)) this.protection = this.later.size > 0 ? "later" : "from the start";
    const isProtected = this.protection === "from the start";
    if (isProtected) this.config["deletion.protection"] = "true";
    this.deletable = features.has("retention") && !isProtected ? "records" : undefined;
    this.#features = features;
  }

  /** For brokers that back up by default. An archive without a local retention is then that backup. */
  useDefaultBackup(): void {
    const settings = { ...this.config, ...this.later.get("archive") };
    this.hasDefaultBackup = this.has("archive") && !("local.retention.ms" in settings);
    this.config["remote.storage.enable"] ??= "false";
    if (!this.hasDefaultBackup) return;
    this.later.delete("archive");
    Object.assign(this.config, ARCHIVED);
    delete this.config["remote.storage.enable"];
  }

  /** Whether the topic has a feature, or will get it. */
  has(feature: Feature): boolean {
    return this.#features.has(feature);
  }

  partitionOf(key: string): number {
    return partitionOfKey(encodeUtf8(key), this.partitionCount);
  }

  isOn(feature: Feature): boolean {
    return this.has(feature) && !this.later.has(feature);
  }
}
