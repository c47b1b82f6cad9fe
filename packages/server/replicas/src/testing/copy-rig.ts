import { assert, brokerId, groupNumber, type ReplicaEpoch, silentLogger } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { frameCodec, type LogStore } from "@stratalog/log-store";
import { StoreFixture } from "@stratalog/log-store/testing";
import { resolveTopicConfig } from "@stratalog/metadata";
import { Deadlines, PartitionReplica } from "@stratalog/partition";
import { PeerHub } from "@stratalog/raft-host";
import { MemoryPeerNetwork } from "@stratalog/raft-host/testing";
import { patchBaseOffset, patchLeaderEpoch } from "@stratalog/record-batch";
import { ReplicaCopies } from "../copy/replica-copies.ts";
import type { CopyProgress } from "../hosting/incoming-copies.ts";
import { snapshotKey } from "../hosting/open-partition.ts";
import { sequencedBatch } from "./sequenced-batch.ts";

const group = groupNumber(1);
const VALUE = "x".repeat(50_000);
const STEP_MS = 10;
const STEPS_MAX = 6_000;

/** The replica that the rig's target copies. */
export const COPIED = { group, kind: "partition", replicaEpoch: 2 } as const;
/** Size of every frame of the rig's partition. */
export const FRAME_BYTES = frameAt(0).byteLength;

function frameAt(baseOffset: number) {
  const payload = sequencedBatch(VALUE, baseOffset);
  patchBaseOffset(payload, 0, baseOffset);
  patchLeaderEpoch(payload, 0, 1);
  const place = { term: 1, index: baseOffset + 1, baseOffset };
  return frameCodec.create({ kind: "data", ...place, span: 1, payload });
}

/** A log store and its copies on the rig's network. */
class CopyNode {
  readonly disk: StoreFixture;
  readonly copies: ReplicaCopies;
  replica: PartitionReplica | undefined;

  constructor(rig: CopyRig, id: number, disk: StoreFixture, limitBytesPerSecond: number) {
    const self = brokerId(id);
    const { time, network, members } = rig;
    const hub = new PeerHub({ self, link: network.link(self), timers: time, logger: silentLogger });
    void hub.start();
    const role = id === 1 ? "leader" : "follower";
    this.disk = disk;
    this.copies = new ReplicaCopies({
      calls: hub.calls,
      // A view that is used after its return would put wrong bytes into the copy.
      memory: { take: (sizeBytes) => new Uint8Array(sizeBytes), giveBack: (view) => view.fill(0) },
      logs: disk.store,
      time: { clock: time, timers: time },
      logger: silentLogger,
      limitBytesPerSecond,
      isMember: (broker) => members.has(broker),
      placedReplicas: () => [
        { brokerId: brokerId(3), replicaEpoch: rig.knownEpoch as ReplicaEpoch },
      ],
      runningReplica: () => this.replica && { replica: this.replica, group: { role } },
    });
  }

  get log(): ReturnType<LogStore["view"]> {
    return this.disk.store.view(group);
  }

  async openReplica(): Promise<PartitionReplica> {
    const { time, keyValue } = this.disk;
    const { replica } = await PartitionReplica.open({
      topic: "orders",
      partition: 0,
      log: this.log,
      clock: time,
      deadlines: new Deadlines(time, time),
      logger: silentLogger,
      onFatal: (error) => {
        throw error;
      },
      config: resolveTopicConfig({}),
      snapshots: { store: keyValue, key: snapshotKey(group) },
    });
    this.replica = replica;
    return replica;
  }
}

/** Brokers 1 and 2 have the same frames in segments of different sizes. Broker 3 copies them. */
export class CopyRig {
  readonly time = new ManualTime();
  readonly network = new MemoryPeerNetwork(this.time);
  readonly members = new Set([1, 2, 3]);
  /** The replica on broker 3 in the sources' metadata. */
  knownEpoch: number = COPIED.replicaEpoch;
  readonly leader: CopyNode;
  readonly follower: CopyNode;
  readonly target: CopyNode;
  progress: CopyProgress = { copiedBytes: 0, totalBytes: 0 };
  /** Runs every 10 ms of a copy. */
  everyStep: () => Promise<void> | undefined = () => undefined;

  private constructor(disks: readonly [StoreFixture, StoreFixture, StoreFixture], limit: number) {
    this.leader = new CopyNode(this, 1, disks[0], limit);
    this.follower = new CopyNode(this, 2, disks[1], limit);
    this.target = new CopyNode(this, 3, disks[2], limit);
  }

  static async open(limitBytesPerSecond = 16 * 1024 * 1024): Promise<CopyRig> {
    const disk = (segmentBytes: number): Promise<StoreFixture> =>
      StoreFixture.open({
        segmentBytes,
        flushBytes: 1,
        walFileBytes: 1 << 18,
        diskReserveBytes: 0,
      });
    const disks = await Promise.all([disk(900_000), disk(1_300_000), disk(1_000)]);
    const rig = new CopyRig(disks, limitBytesPerSecond);
    for (const source of [rig.leader, rig.follower]) {
      await source.disk.group(group);
      await source.openReplica();
    }
    return rig;
  }

  /** Commits and applies batches of one idempotent producer on both sources. */
  async produce(sizeBytes: number, { isCommitStored = true } = {}): Promise<void> {
    const { nextOffset } = this.leader.log;
    const length = Math.ceil(sizeBytes / FRAME_BYTES);
    const frames = Array.from({ length }, (_, at) => frameAt(nextOffset + at));
    const hardState = { term: 1, vote: 1, commit: nextOffset + (isCommitStored ? length : 0) };
    for (const { disk, replica } of [this.leader, this.follower]) {
      await disk.write([{ group, frames, hardState }]);
      replica?.onCommitted(frames);
    }
    await settle();
  }

  /** Deletes records on both sources. */
  forgetBelow(offset: number): void {
    for (const { replica } of [this.leader, this.follower]) replica?.forgetBelow(offset);
  }

  /** Runs one attempt to its end. `act` is called once, when the copy has `atBytes`. */
  async copy(event?: {
    readonly atBytes: number;
    act(control: AbortController): void;
  }): Promise<void> {
    const control = new AbortController();
    let pending = event;
    const copying = this.target.copies.copy({
      descriptor: COPIED,
      sources: () => [brokerId(1), brokerId(2)],
      signal: control.signal,
      onProgress: (progress) => {
        this.progress = progress;
        if (pending === undefined || progress.copiedBytes < pending.atBytes) return;
        pending.act(control);
        pending = undefined;
      },
    });
    let hasEnded = false;
    void Promise.allSettled([copying]).then(() => {
      hasEnded = true;
    });
    for (let step = 0; !hasEnded; step++) {
      assert(step < STEPS_MAX, "the copy does not end");
      await this.everyStep();
      await this.time.advanceAsync(STEP_MS);
    }
    await copying;
  }
}
