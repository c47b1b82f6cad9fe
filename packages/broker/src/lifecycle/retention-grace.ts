import { type Clock, slowestWallMs } from "@stratalog/base";
import {
  inheritedSettings,
  type MetadataImage,
  migratedMsOf,
  resolveTopicConfig,
} from "@stratalog/metadata";
import type { ReplicaRegistry } from "@stratalog/replicas";
import type { BrokerConfig } from "../config/broker-config.ts";

const GRACE_MS = 24 * 60 * 60 * 1_000;

/** What the migration does to retention, for the log and for `strata broker --check`. */
export const GRACE_NOTICE =
  "retention now also deletes a partition's newest records, which earlier releases kept; those " +
  "that are overdue stay for a day after the migration, and `strata cluster health` names their " +
  "topics meanwhile";

/** The day after the cluster's migration, in which retention spares the records that were overdue. */
export class RetentionGrace {
  readonly #view: { readonly image: MetadataImage };
  readonly #clock: Clock;
  /** When this process first saw the migration, by the monotonic clock. */
  #seenMs: number | undefined;

  constructor(view: { readonly image: MetadataImage }, clock: Clock) {
    this.#view = view;
    this.#clock = clock;
  }

  /** The time of the migration while the day lasts, and otherwise undefined. */
  recentMigrationMs(): number | undefined {
    const migratedMs = migratedMsOf(this.#view.image);
    if (migratedMs === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    this.#seenMs ??= nowMs;
    // The monotonic clock ends the day if a wall clock has dated the migration far ahead.
    const wallMs = slowestWallMs(this.#clock, GRACE_MS, "counted", migratedMs);
    return Math.max(wallMs - migratedMs, nowMs - this.#seenMs) < GRACE_MS ? migratedMs : undefined;
  }

  /** Names the topics whose replicas on this broker have such records. */
  warnings(replicas: Pick<ReplicaRegistry, "running">): readonly string[] {
    const migratedMs = this.recentMigrationMs();
    if (migratedMs === undefined) return [];
    const topics = [...replicas.running()]
      .filter(({ wanted }) => wanted.topic.deletion === undefined)
      .filter(({ replica }) => replica.keepsOverdueRecords?.() === true)
      .map(({ wanted }) => wanted.topic.name);
    if (topics.length === 0) return [];
    return [
      "an earlier release kept records beyond their retention in these topics: " +
        `${[...new Set(topics)].toSorted().join(", ")}. Retention pauses in their partitions until ` +
        `${new Date(migratedMs + GRACE_MS).toISOString()}, and then deletes them. To keep them, run ` +
        "`strata topic alter TOPIC --set retention.ms=-1 --set retention.bytes=-1`. To end the " +
        "pause and free the space now, run `strata topic delete-records TOPIC --before " +
        `@${new Date(migratedMs).toISOString()}\``,
    ];
  }
}

/** The names of the topics that have a retention of their own or by the broker's defaults. */
export function topicsWithRetention(
  image: MetadataImage,
  defaults: BrokerConfig["topicDefaults"],
): readonly string[] {
  return [...image.topics.values()]
    .filter(({ kind, config }) => {
      const inherited = inheritedSettings(config, {
        "retention.ms": String(defaults.retentionMs),
        "retention.bytes": String(defaults.retentionBytes),
      });
      const { retentionMs, retentionBytes } = resolveTopicConfig({ ...inherited, ...config });
      return kind === "clients" && (retentionMs >= 0 || retentionBytes >= 0);
    })
    .map(({ name }) => name)
    .toSorted();
}
