import {
  type BrokerId,
  type GroupNumber,
  type ReplicaIdentity,
  replicaNumber,
} from "@stratalog/base";
import {
  allGroups,
  awaitsDirectory,
  type BrokerCondition,
  brokersOf,
  type ClusterHealth,
  emptyImage,
  isRetiredReplica,
  type MetadataImage,
  type ReplicaTrouble,
  stayingBrokers,
} from "@stratalog/metadata";
import type { BrokerReport } from "./broker-report.ts";
import { CatchUps } from "./catch-ups.ts";
import { ClusterDisks } from "./cluster-disks.ts";
import { Outages } from "./outages.ts";
import { CYCLE_MS, Peaks } from "./peaks.ts";

/** When a broker or a replica counts as lost, so that the controller replaces it. */
export interface HealthRules {
  /** Length of an outage after which replicas are replaced; Infinity for never. */
  readonly lostAfterMs: number;
  /** How long a broker must answer before it takes part in balancing. */
  readonly steadyAfterMs: number;
  /** Time left of a broker's planned maintenance (drain), whether or not the broker runs. */
  maintenanceLeftMs(broker: BrokerId): number;
}

const MINUTE_MS = 60_000;
/** A follower that is behind for less than this is healthy: that happens after each election. */
const BEHIND_AFTER_MS = 2_000;
/** Balancing moves no replica to a broker for this long after one of its replicas has failed. */
const SUSPECT_MS = 60 * MINUTE_MS;
const NOT_AUTOMATIC = "repair.after.ms is -1; `strata cluster repairs --now` replaces it";
const BRAKED =
  "so many brokers are down that it looks like a network fault; `strata cluster repairs " +
  "--now` repairs anyway";

/**
 * Judges brokers and replicas by the brokers' reports. A broker that sends no report is "away".
 * After `lostAfterMs` it is "lost", and its replicas are replaced.
 *
 * A new controller times all outages from zero. That may delay a repair, which is cheaper than
 * needless repairs after a failover.
 */
export class HealthWatch implements ClusterHealth {
  readonly disks = new ClusterDisks();
  readonly #rules: HealthRules;
  readonly #brokerOutages: Outages<BrokerId>;
  /** By `keyOf`. A replica's outage is timed only while its broker answers. */
  readonly #replicaOutages: Outages<string>;
  readonly #catchUps = new CatchUps<string>();
  readonly #upSinceMs = new Map<BrokerId, number>();
  readonly #suspectUntilMs = new Map<BrokerId, number>();
  /** The trouble of each replica that has one in the latest reports, by `keyOf`. */
  readonly #kinds = new Map<string, "behind" | "damaged">();
  /** Per group, the epoch of a replica that was reported damaged, and when. Kept for a minute. */
  readonly #lastDamage = new Map<GroupNumber, { readonly epoch: number; readonly atMs: number }>();
  readonly #sizeBytes = new Map<GroupNumber, number>();
  readonly #reportedPeakBytes = new Map<GroupNumber, number>();
  /** No broker knows the peak of a group whose replicas have all just moved. */
  readonly #seenPeakBytes = new Peaks<GroupNumber>(CYCLE_MS);
  readonly #copiedBytes = new Map<GroupNumber, number>();
  #reports: ReadonlyMap<BrokerId, BrokerReport> = new Map();
  #image = emptyImage();
  /** So many brokers are away that a network fault is likely, so none becomes lost by timeout. */
  #isBraked = false;
  #nowMs = 0;

  constructor(rules: HealthRules) {
    this.#rules = rules;
    // An outage ends only after this long without a failure, so a crash loop counts as one outage.
    const recoveryMs = Math.min(MINUTE_MS, rules.lostAfterMs / 4);
    this.#brokerOutages = new Outages(recoveryMs);
    this.#replicaOutages = new Outages(recoveryMs);
  }

  /** Whether every broker answered and none reported trouble. */
  get isCalm(): boolean {
    return this.#kinds.size === 0 && knownBrokers(this.#image).every((id) => this.#reports.has(id));
  }

  /** Takes the reports of the brokers that answered. */
  update(image: MetadataImage, reports: ReadonlyMap<BrokerId, BrokerReport>, nowMs: number): void {
    this.#image = image;
    this.#reports = reports;
    this.#nowMs = nowMs;
    const away = new Set(knownBrokers(image).filter((id) => !reports.has(id)));
    this.#brokerOutages.update(away, nowMs);
    // Also a broker that was removed: its id may return.
    for (const id of this.#upSinceMs.keys()) if (!reports.has(id)) this.#upSinceMs.delete(id);
    for (const id of reports.keys()) this.#upSinceMs.set(id, this.#upSinceMs.get(id) ?? nowMs);
    this.#isBraked = areManyAway(image, away);
    this.#noteTroubles();
    this.#noteSuspects();
    this.#noteSizes();
    this.disks.update([...image.brokers.keys()], reports, nowMs);
  }

  /** Counts the brokers and replicas that are out now as lost, without waiting `lostAfterMs`. */
  giveUp(): void {
    this.#brokerOutages.giveUp();
    this.#replicaOutages.giveUp();
  }

  brokerOf(broker: BrokerId): BrokerCondition {
    const report = this.#reports.get(broker);
    if (report === undefined) {
      return { state: this.lostInMs(broker) === 0 ? "lost" : "away", roomBytes: 0 };
    }
    const { roomBytes } = report;
    const disk = this.disks.of(broker);
    if (this.#rules.maintenanceLeftMs(broker) > 0) return { state: "drained", roomBytes, disk };
    const upMs = this.#nowMs - (this.#upSinceMs.get(broker) ?? this.#nowMs);
    const isSuspect = this.#nowMs < (this.#suspectUntilMs.get(broker) ?? 0);
    const state = upMs >= this.#rules.steadyAfterMs ? "steady" : "up";
    return { state, roomBytes, isSuspect, disk };
  }

  /** Time until a broker that is away counts as lost; Infinity if only an operator can decide. */
  lostInMs(broker: BrokerId): number {
    if (this.#brokerOutages.isGivenUp(broker) || awaitsDirectory(this.#image, broker)) return 0;
    if (this.#isBraked) return Number.POSITIVE_INFINITY;
    const leftMs = this.#rules.lostAfterMs - (this.#brokerOutages.lengthMs(broker) ?? 0);
    return Math.max(leftMs, this.#rules.maintenanceLeftMs(broker));
  }

  troubleOf(group: GroupNumber, replica: ReplicaIdentity): ReplicaTrouble | undefined {
    const { brokerId } = replica;
    if (isRetiredReplica(this.#image, replica)) return { kind: "retired", delay: undefined };
    if (!this.#reports.has(brokerId)) {
      const delay = this.#delay(`broker ${brokerId} is down`, this.lostInMs(brokerId));
      return { kind: "away", delay };
    }
    if (this.#kinds.size === 0) return undefined;
    const key = keyOf(group, replica);
    const kind = this.#kinds.get(key);
    const lengthMs = this.#replicaOutages.lengthMs(key) ?? 0;
    if (kind === undefined || (kind === "behind" && lengthMs < BEHIND_AFTER_MS)) return undefined;
    if (this.#replicaOutages.isGivenUp(key)) return { kind, delay: undefined };
    const { lostAfterMs } = this.#rules;
    // Damage does not heal, so it skips `lostAfterMs`, unless automatic repair is off (Infinity).
    const needsNoTimer = kind === "damaged" && Number.isFinite(lostAfterMs);
    const stuckMs = Math.min(lengthMs, this.#nowMs - this.#catchUps.gainedAtMs(key));
    const leftMs = needsNoTimer ? this.#damagePauseMs(group, replica) : lostAfterMs - stuckMs;
    return { kind, delay: this.#delay(`the replica on broker ${brokerId} is ${kind}`, leftMs) };
  }

  sizeBytesOf(group: GroupNumber): number {
    return this.#sizeBytes.get(group) ?? 0;
  }

  peakBytesOf(group: GroupNumber): number {
    return Math.max(this.#seenPeakBytes.of(group), this.#reportedPeakBytes.get(group) ?? 0);
  }

  copiedBytesOf(group: GroupNumber): number {
    return this.#copiedBytes.get(group) ?? 0;
  }

  /** Why a repair does not begin yet, for operators; undefined when it may begin. */
  #delay(fault: string, leftMs: number): string | undefined {
    if (leftMs <= 0) return undefined;
    if (!Number.isFinite(leftMs)) return `${fault}, and ${this.#isBraked ? BRAKED : NOT_AUTOMATIC}`;
    const left =
      leftMs < MINUTE_MS ? `${Math.ceil(leftMs / 1000)} s` : `${Math.ceil(leftMs / MINUTE_MS)} min`;
    return `${fault}; repaired in ${left}`;
  }

  /**
   * Time until a damaged replica is replaced. If it is itself a recent replacement, it waits up to
   * a minute: a bad disk would otherwise fill with one damaged copy after another.
   */
  #damagePauseMs(group: GroupNumber, { replicaEpoch }: ReplicaIdentity): number {
    const last = this.#lastDamage.get(group);
    return last === undefined || replicaEpoch <= last.epoch
      ? 0
      : last.atMs + MINUTE_MS - this.#nowMs;
  }

  #noteTroubles(): void {
    this.#kinds.clear();
    for (const [group, { atMs }] of this.#lastDamage) {
      if (this.#nowMs - atMs >= MINUTE_MS) this.#lastDamage.delete(group);
    }
    const lags = new Map<string, number>();
    for (const { troubles } of this.#reports.values()) {
      for (const { group, replica, kind, lagEntries } of troubles) {
        const key = keyOf(group, replica);
        // "Damaged", from the replica's own broker, outranks "behind", from its leader.
        if (!this.#reports.has(replica.brokerId) || this.#kinds.get(key) === "damaged") continue;
        this.#kinds.set(key, kind);
        if (lagEntries !== undefined) lags.set(key, lagEntries);
        if (kind !== "damaged" || this.#lastDamage.has(group)) continue;
        this.#lastDamage.set(group, { epoch: replica.replicaEpoch, atMs: this.#nowMs });
      }
    }
    this.#replicaOutages.update(new Set(this.#kinds.keys()), this.#nowMs);
    this.#catchUps.update(lags, this.#nowMs);
  }

  #noteSuspects(): void {
    for (const { troubles } of this.#reports.values()) {
      for (const { group, replica } of troubles) {
        const trouble = this.troubleOf(group, replica);
        const hasFailed =
          trouble?.kind === "damaged" ||
          (trouble?.kind === "behind" && trouble.delay === undefined);
        if (hasFailed) this.#suspectUntilMs.set(replica.brokerId, this.#nowMs + SUSPECT_MS);
      }
    }
  }

  #noteSizes(): void {
    this.#sizeBytes.clear();
    this.#reportedPeakBytes.clear();
    this.#copiedBytes.clear();
    for (const { sizes, copies } of this.#reports.values()) {
      for (const { group, sizeBytes, peakBytes = 0 } of sizes) {
        this.#seenPeakBytes.note(group, sizeBytes, this.#nowMs);
        this.#reportedPeakBytes.set(group, Math.max(peakBytes, this.peakBytesOf(group)));
        this.#sizeBytes.set(group, Math.max(sizeBytes, this.sizeBytesOf(group)));
      }
      for (const { group, copiedBytes } of copies) {
        this.#copiedBytes.set(group, copiedBytes + this.copiedBytesOf(group));
      }
    }
  }
}

/** The registered brokers, and voters that have never registered. */
export function knownBrokers(image: MetadataImage): readonly BrokerId[] {
  const voters = image.controller.replicas.map(({ brokerId }) => brokerId);
  return [...new Set([...image.brokers.keys(), ...voters])];
}

/**
 * Whether at least a third of the brokers, and at least two, are away. An absent broker whose
 * replicas have all been replaced does not count: it would hold up the repair after the next loss.
 */
function areManyAway(image: MetadataImage, away: ReadonlySet<BrokerId>): boolean {
  if (away.size < 2) return false;
  const holders = new Set(allGroups(image).flatMap(({ set }) => brokersOf(set.replicas)));
  const counted = stayingBrokers(image)
    .map(({ brokerId }) => brokerId)
    .filter((id) => !away.has(id) || (holders.has(id) && !awaitsDirectory(image, id)));
  const awayCount = counted.filter((id) => away.has(id)).length;
  return awayCount >= 2 && 3 * awayCount >= counted.length;
}

function keyOf(group: GroupNumber, replica: ReplicaIdentity): string {
  return `${group}/${replicaNumber(replica)}`;
}
