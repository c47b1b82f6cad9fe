import type { ArchiveStatus, PartitionService } from "@stratalog/partition";
import type { RunningReplica } from "@stratalog/replicas";

/** What the metrics need to know of this broker's replicas, without internal and deleted topics. */
export class ReplicaCensus {
  readonly partitions: PartitionService[] = [];
  /** The archives of the partitions that are led here. */
  readonly archives: ArchiveStatus[] = [];
  readonly withQueues: RunningReplica[] = [];
  readonly byTopic: Map<string, PartitionService[]> = new Map();
  readonly ledCount: number = 0;
  readonly offPreferredCount: number = 0;
  readonly leaderlessCount: number = 0;
  readonly logEndSum: number = 0;
  readonly highWatermarkSum: number = 0;

  constructor(replicas: Iterable<RunningReplica>) {
    for (const running of replicas) {
      const { replica, group, wanted } = running;
      const { service } = replica;
      if (service === undefined || wanted.topic.deletion !== undefined) continue;
      this.partitions.push(service);
      this.byTopic.getOrInsert(wanted.topic.name, []).push(service);
      this.logEndSum += service.logEndOffset;
      this.highWatermarkSum += service.highWatermark;
      if (wanted.topic.queues !== undefined) this.withQueues.push(running);
      if ((group.leader ?? 0) === 0) this.leaderlessCount++;
      if (group.role !== "leader") continue;
      this.ledCount++;
      if (wanted.partition.replicas[0]?.brokerId !== wanted.self.brokerId) this.offPreferredCount++;
      const archive = replica.archive?.status;
      if (archive !== undefined) this.archives.push(archive);
    }
  }
}
