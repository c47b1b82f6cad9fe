import { ArchivePart, Bucket } from "@stratalog/archive";
import { present, silentLogger } from "@stratalog/base";
import { PartitionReplica, type PartitionReplicaOptions } from "@stratalog/partition";
import type { Frame } from "@stratalog/raft-host";
import type { TransactionStatus } from "@stratalog/transactions";
import type { SimNode } from "../kernel/sim-node.ts";
import type { PartitionMember, ReplicaExtension } from "../partition/partition-process.ts";
import { must, Violation } from "../raft/violation.ts";
import type { ArchiveWorld } from "./archive-world.ts";
import { TOPIC_ID } from "./archived-topic.ts";
import { ProcessStore } from "./sim-store.ts";

const ASK_MS_MAX = 20;

/** A replica that runs, with its archive. */
export interface Served {
  readonly member: PartitionMember;
  readonly replica: PartitionReplica;
  readonly log: PartitionReplicaOptions["log"];
  readonly part: ArchivePart;
  readonly bucket: Bucket;
  readonly store: ProcessStore;
}

/** Opens each replica of a run with its archive, as a broker does, and checks what it applies. */
export class ArchiveReplicas implements ReplicaExtension {
  /** Short elections, so that a short run has several leaders. */
  readonly hostOptions = {
    electionMs: 600,
    tickMs: 100,
    limits: { committedBytesMax: 1500, uncommittedBytesMax: 3000, snapshotPartBytes: 2000 },
  };
  readonly mixesSources = true;
  readonly #world: ArchiveWorld;
  readonly #served = new WeakMap<PartitionReplica, Served>();
  readonly #seenKeys = new Set<string | undefined>();

  constructor(world: ArchiveWorld) {
    this.#world = world;
  }

  async open(member: PartitionMember, options: PartitionReplicaOptions): Promise<PartitionReplica> {
    const { shape, topic, history, coverage } = this.#world;
    const { log, snapshots } = options;
    const { bucket, store } = this.#openBucket(member);
    const archive = { clusterId: bucket.clusterId, topicId: TOPIC_ID, bucket, queues: () => [] };
    const isDiskShort = (): boolean => {
      const isShort = log.sizeBytes > (shape.shortDiskBytes[member.id - 1] ?? Infinity);
      if (isShort) coverage.add("disk short");
      return isShort || member.process?.store.takesRecords() === false;
    };
    const replicaOptions: PartitionReplicaOptions = {
      ...options,
      config: { ...options.config, ...shape.retention },
      askCoordinator: (producerId) => this.#ask(member.node, producerId),
    };
    const { replica, parts } = await PartitionReplica.open(replicaOptions, {
      archive: { create: (context) => new ArchivePart(context, { ...archive, isDiskShort }) },
    });
    const part = parts.archive;
    part.update(topic.settingsOf(member.id));
    this.#served.set(replica, { member, replica, log, part, bucket, store });
    const isNew = !this.#seenKeys.has(snapshots?.key);
    if (isNew && log.logStartOffset > history.startOffset) coverage.add("short copy");
    this.#seenKeys.add(snapshots?.key);
    return replica;
  }

  onCommitted(frame: Frame): void {
    this.#world.history.commit(frame);
  }

  onApplied(replica: PartitionReplica): void {
    const { part } = present(this.#served.get(replica), "the replica");
    this.#world.history.observe(replica.appliedIndex, part.state);
  }

  /** Undefined while the machine has no replica that serves. */
  servedBy({ isStopping, process }: PartitionMember): Served | undefined {
    const replica = isStopping ? undefined : process?.replica;
    return replica && this.#served.get(replica);
  }

  /** A replica may drop only what is deleted or archived, so the rest is on a majority. */
  checkDisk({ member, log }: Served): void {
    const { archive, startOffset } = this.#world.history;
    const droppable = archive?.isOn === true && !archive.isWhole ? archive.endOffset : startOffset;
    must(
      log.logStartOffset <= droppable,
      `only archived records leave a disk: ${member.id} begins at ${log.logStartOffset}, above ${droppable}`,
    );
  }

  /** No command tells a replica that another has forgotten the transactions of dropped records. */
  checkAborted({ member, log, replica }: Served): void {
    const { history, shape } = this.#world;
    // A leader's snapshot has not replaced the log yet.
    if (shape.kind === "compacted" || log.nextOffset < replica.highWatermark) return;
    const ranges = replica.abortedRanges();
    const from = Math.max(log.logStartOffset, history.startOffset);
    for (const { offset, producerId } of history.aborted(from, replica.stableOffset)) {
      const isKnown = ranges.some(([id]) => id === producerId);
      must(isKnown, `a replica knows which of its records are aborted: ${member.id}, ${offset}`);
    }
  }

  #openBucket({ id, node }: PartitionMember) {
    const { kernel, shape, topic, store: shared } = this.#world;
    const { clusterId } = topic;
    const store = new ProcessStore(node, shared.flaky, (change, name) => {
      const [under = ""] = name.split("/");
      if (under === clusterId || (change === "delete" && topic.mayDeleteUnder(under))) return;
      kernel.fail(new Violation(`a cluster leaves another's objects alone: ${change} ${name}`));
    });
    const bucket = new Bucket({
      store,
      clusterId,
      cacheBytes: shape.cacheBytes,
      clock: node.clock,
      timers: node.timers,
      random: node.random.fork("archive"),
      logger: silentLogger,
      takenOverIds: () => topic.viewOf(id).takenOver,
      limits: shape.limits,
    });
    return { bucket, store };
  }

  /** The coordinator forgets no transaction. */
  #ask(node: SimNode, producerId: number): Promise<TransactionStatus> {
    const phase = present(this.#world.history.phases.get(producerId), "a transaction");
    const status = { transactionalId: `t${producerId}`, phase, epoch: 0, number: 1 };
    return new Promise((resolve) => {
      const answer = (): void => resolve({ ...status, isListed: true, openedAtMs: 0 });
      node.schedule(node.random.below(ASK_MS_MAX), answer);
    });
  }
}
