import type { ArchivePlace, ArchiveSettings } from "@stratalog/archive";
import type { ArchiveShape } from "./archive-shape.ts";

/** What the metadata says at one time. */
export interface TopicView {
  readonly settings: ArchiveSettings;
  /** Earlier cluster ids under which this cluster may delete. */
  readonly takenOver: readonly string[];
}

export const TOPIC_ID = "topic";

/** The metadata of a run. Each broker has a view of it, which may be old and never goes back. */
export class ArchivedTopic {
  /** The present one first. */
  clusterIds: readonly string[] = ["cluster-1"];
  newest: TopicView;
  readonly #first: TopicView;
  readonly #compresses: ArchiveShape["compresses"];
  readonly #views = new Map<number, TopicView>();

  constructor({ kind, isOnAtFirst, uploadIntervalMs, local, compresses }: ArchiveShape) {
    const whole = { keepsLocalCopy: kind !== "tiered", isCompacted: kind === "compacted" };
    const settings = { isOn: isOnAtFirst, generation: 0, isPaused: false, uploadIntervalMs, local };
    this.#compresses = compresses;
    this.newest = this.#first = {
      settings: { ...settings, ...whole },
      takenOver: [],
    };
  }

  get clusterId(): string {
    return this.clusterIds[0] as string;
  }

  get place(): ArchivePlace {
    return { topicId: TOPIC_ID, partition: 0, generation: this.newest.settings.generation };
  }

  viewOf(broker: number): TopicView {
    return this.#views.get(broker) ?? this.#first;
  }

  /** The settings in a broker's view. Where only some uploads compress, those of odd ids do. */
  settingsOf(broker: number): ArchiveSettings {
    const allowsCompression =
      this.#compresses === "some" ? broker % 2 === 1 : this.#compresses === "all";
    return { ...this.viewOf(broker).settings, allowsCompression };
  }

  inform(broker: number): void {
    this.#views.set(broker, this.newest);
  }

  change(settings: Partial<ArchiveSettings>): void {
    this.newest = { ...this.newest, settings: { ...this.newest.settings, ...settings } };
  }

  takeOver(): void {
    this.newest = { ...this.newest, takenOver: this.clusterIds.slice(1) };
  }

  mayDeleteUnder(clusterId: string): boolean {
    return clusterId === this.clusterId || this.newest.takenOver.includes(clusterId);
  }
}
