import {
  afterPeriod,
  type BrokerId,
  type Clock,
  type KeyValueStore,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { BASE_LEVEL, type MetadataImage } from "@stratalog/metadata";
import type { PeerHub } from "@stratalog/raft-host";
import type { Confirmation } from "./confirmation.ts";
import { type PeerRun, saveWitnessRecord, type WitnessRecord } from "./witness-record.ts";

/** Pause between two writes of a busy broker's marks. */
const SAVE_MS = 1_000;
/**
 * How long a peer that has left stays a witness. Brokers that lose power together see each other
 * leave, and any majority of them must be able to start.
 */
const TOGETHER_MS = 1_000;

export interface WitnessKeeperOptions {
  readonly stored: WitnessRecord;
  readonly store: KeyValueStore;
  readonly hub: Pick<PeerHub, "listen" | "peersUp">;
  readonly clock: Clock;
  readonly timers: Timers;
  image(): MetadataImage;
  marks(): readonly Confirmation[];
  /** Whether this start has been checked. Until then the stored witnesses stay. */
  isChecked(): boolean;
  /** Called at most once per pause, when the record has changed. */
  onChange(): void;
}

/**
 * Keeps the stored `WitnessRecord` up to date. No write waits for it, and an idle broker stores
 * nothing.
 */
export class WitnessKeeper {
  readonly #options: WitnessKeeperOptions;
  /** A failed dial is reported like a lost connection, but such a peer has not just left. */
  readonly #connected = new Set<BrokerId>();
  readonly #leftMs = new Map<number, number>();
  #witnesses: readonly PeerRun[];
  #savedText: string;
  #saving: Promise<void> | undefined;
  #timer: Timer | undefined;
  #state: "running" | "leaving" | "stopped" = "running";

  constructor(options: WitnessKeeperOptions) {
    this.#options = options;
    this.#witnesses = options.stored.witnesses;
    this.#savedText = JSON.stringify(options.stored);
    options.hub.listen({
      onPeerUp: (peer) => this.#handleUp(peer),
      onPeerDown: (peer) => this.#handleDown(peer),
    });
  }

  /** Stores the record at the end of the pause, if it has changed by then. */
  saveSoon(): void {
    if (this.#timer !== undefined || this.#state === "stopped") return;
    this.#timer = afterPeriod(this.#options.timers, SAVE_MS, () => {
      this.#timer = undefined;
      if (this.save()) this.#options.onChange();
    });
  }

  /** Stores the record if it has changed, and returns whether it has. */
  save(): boolean {
    const { clusterId, featureLevel } = this.#options.image();
    // Until the migration, a release that would let the record grow stale may take the directory back.
    if (clusterId === undefined || featureLevel < BASE_LEVEL) return false;
    if (this.#state === "stopped") return false;
    this.#updateWitnesses();
    const record = { witnesses: this.#witnesses, marks: this.#options.marks() };
    const text = JSON.stringify(record);
    if (text === this.#savedText) return false;
    if (this.#saving !== undefined) return true;
    this.#savedText = text;
    this.#saving = saveWitnessRecord(this.#options.store, clusterId, record).then(
      () => {
        this.#saving = undefined;
        // The witnesses may have changed during the write. Newer marks can wait.
        if (this.#witnesses === record.witnesses) this.saveSoon();
        else this.save();
      },
      // The key-value store reports a failed write as fatal by itself.
      () => {},
    );
    return true;
  }

  /** Keeps the present witnesses: brokers that are stopped together end at different times. */
  beginStop(): void {
    this.#updateWitnesses();
    this.#state = "leaving";
  }

  /** Stores the last marks, which show that this broker left before the others. */
  async stop(): Promise<void> {
    await this.#saving;
    this.save();
    this.#state = "stopped";
    this.#timer?.cancel();
    await this.#saving;
  }

  /** A new witness is stored at once, because the earlier ones may be about to fail. */
  #handleUp(peer: BrokerId): void {
    this.#connected.add(peer);
    this.#leftMs.delete(peer);
    this.save();
  }

  #handleDown(peer: BrokerId): void {
    if (!this.#connected.delete(peer)) return;
    this.#leftMs.set(peer, this.#options.clock.monotonicMs());
    this.saveSoon();
  }

  #updateWitnesses(): void {
    const { hub, clock } = this.#options;
    const { brokers } = this.#options.image();
    const connected = [...hub.peersUp().values()]
      .filter(({ brokerId, directoryId }) => brokers.get(brokerId)?.directoryId === directoryId)
      .map(({ brokerId, directoryId, incarnation }) => ({ brokerId, directoryId, incarnation }));
    // A broker that is alone acknowledges nothing that another one should have.
    if (this.#state !== "running" || !this.#options.isChecked() || connected.length === 0) return;
    const nowMs = clock.monotonicMs();
    const recent = this.#witnesses.filter(
      ({ brokerId }) => nowMs - (this.#leftMs.get(brokerId) ?? -Infinity) < TOGETHER_MS,
    );
    if (recent.length > 0) this.saveSoon();
    const next = [...connected, ...recent].toSorted((a, b) => a.brokerId - b.brokerId);
    if (JSON.stringify(next) !== JSON.stringify(this.#witnesses)) this.#witnesses = next;
  }
}
