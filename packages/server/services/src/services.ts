import {
  type BrokerId,
  ByteBudget,
  type Clock,
  type Random,
  type Time,
  type Timers,
} from "@stratalog/base";
import { type AccessControl, createAccessControl } from "./access/access-control.ts";
import { ArchiveService } from "./cluster/archive-service.ts";
import { BrokerService } from "./cluster/broker-service.ts";
import { ClusterService } from "./cluster/cluster-service.ts";
import { ConnectedClients } from "./cluster/connected-clients.ts";
import { DrainService } from "./cluster/drain-service.ts";
import { ElectionService } from "./cluster/election-service.ts";
import { RepairService } from "./cluster/repair-service.ts";
import { ScrubService } from "./cluster/scrub-service.ts";
import { SettingsService } from "./cluster/settings-service.ts";
import { FetchService } from "./fetch/fetch-service.ts";
import { OffsetsService } from "./fetch/offsets-service.ts";
import { RecodedReads } from "./fetch/recoded-reads.ts";
import { GroupService } from "./groups/group-service.ts";
import { KafkaGroupService } from "./groups/kafka-group-service.ts";
import type { AccessHost } from "./ports/access-host.ts";
import type { BatchRecoder } from "./ports/batch-recoder.ts";
import type { LocalBrokerInfo } from "./ports/broker-info.ts";
import type { ClusterUpgrade } from "./ports/cluster-upgrade.ts";
import type { ClusterMetadata, Controller, Leaders } from "./ports/cluster.ts";
import type { DeletionBackups } from "./ports/deletion-backups.ts";
import type { GroupStates } from "./ports/group-states.ts";
import type { PartitionContents } from "./ports/partition-contents.ts";
import type { Drains } from "./ports/drains.ts";
import type { PreferredElections } from "./ports/elections.ts";
import type { StoreReplacements } from "./ports/store-replacements.ts";
import type { Erasures } from "./ports/erasures.ts";
import type { GroupCoordinator } from "./ports/group-coordinator.ts";
import type { Health } from "./ports/health.ts";
import type { QueueActivity } from "./ports/queue-activity.ts";
import type { QueueLeaders } from "./ports/queue-leaders.ts";
import type { Repairs } from "./ports/repairs.ts";
import type { ReplicaLookup } from "./ports/replica-lookup.ts";
import type { Scrub } from "./ports/scrub.ts";
import type { ServiceMetrics } from "./ports/service-metrics.ts";
import type { TransactionCoordinator } from "./ports/transaction-coordinator.ts";
import { ProduceService } from "./produce/produce-service.ts";
import { ProducerIds } from "./produce/producer-ids.ts";
import { QueueFinder } from "./queues/queue-finder.ts";
import { QueueService } from "./queues/queue-service.ts";
import { ResultService } from "./queues/results/result-service.ts";
import { ResultWriter } from "./queues/results/result-writer.ts";
import { WorkService } from "./queues/work-service.ts";
import { ScheduleService } from "./schedules/schedule-service.ts";
import { ShareGroupService } from "./share/share-group-service.ts";
import { ErasureService } from "./streams/erasure-service.ts";
import { StreamService } from "./streams/stream-service.ts";
import { PartitionFinder } from "./topics/partition-finder.ts";
import { TopicConfigService } from "./topics/topic-config-service.ts";
import { TopicRefusals } from "./topics/topic-refusals.ts";
import { type TopicCreationDefaults, TopicService } from "./topics/topic-service.ts";
import { TransactionRights } from "./transactions/transaction-rights.ts";
import { TransactionService } from "./transactions/transaction-service.ts";

/** What the services need from the broker. */
export interface ServicesOptions {
  readonly brokerId: BrokerId;
  readonly clock: Clock;
  readonly timers: Timers;
  /** For waits that a test cluster's jumps in time must not end. Default: the two above. */
  readonly steadyTime?: Time;
  readonly random: Random;
  readonly metrics: ServiceMetrics;
  readonly replicas: ReplicaLookup;
  readonly metadata: ClusterMetadata;
  readonly leaders: Leaders;
  readonly health: Health;
  readonly controller: Controller;
  readonly coordinator: GroupCoordinator;
  readonly transactionCoordinator: TransactionCoordinator;
  readonly brokerInfo: LocalBrokerInfo;
  readonly upgrade: ClusterUpgrade;
  readonly drains: Drains;
  readonly elections: PreferredElections;
  readonly backups: DeletionBackups;
  readonly contents: PartitionContents;
  readonly groupStates: GroupStates;
  readonly stores: StoreReplacements;
  readonly repairs: Repairs;
  readonly scrub: Scrub;
  readonly erasures: Erasures;
  readonly queueLeaders: QueueLeaders;
  readonly queueActivity: QueueActivity;
  readonly topicDefaults: TopicCreationDefaults;
  /** Bytes of unanswered batches over all clients at which their streams are paused. */
  readonly produceInflightBytes: number;
  readonly recoder: BatchRecoder;
  readonly accessHost: AccessHost;
}

/** All operations of a broker for clients. Gateways translate their protocols to these calls. */
export interface Services extends AccessControl {
  /** The broker that answers. */
  readonly brokerId: BrokerId;
  readonly metadata: ClusterMetadata;
  readonly leaders: Leaders;
  readonly finder: PartitionFinder;
  readonly produce: ProduceService;
  readonly fetch: FetchService;
  readonly streams: StreamService;
  readonly erasures: ErasureService;
  readonly recodedReads: RecodedReads;
  readonly offsets: OffsetsService;
  readonly groups: GroupService;
  readonly kafkaGroups: KafkaGroupService;
  readonly shareGroups: ShareGroupService;
  readonly transactions: TransactionService;
  readonly work: WorkService;
  readonly queues: QueueService;
  readonly results: ResultService;
  readonly schedules: ScheduleService;
  readonly topics: TopicService;
  readonly topicConfig: TopicConfigService;
  /** For what a gateway refuses before it can ask a service. */
  readonly topicRefusals: TopicRefusals;
  readonly cluster: ClusterService;
  readonly archive: ArchiveService;
  readonly drains: DrainService;
  readonly elections: ElectionService;
  readonly settings: SettingsService;
  readonly repairs: RepairService;
  readonly scrub: ScrubService;
  readonly broker: BrokerService;
  readonly clients: ConnectedClients;
  readonly metrics: ServiceMetrics;
}

/** Creates the services, once for all gateways of a broker. */
export function createServices(options: ServicesOptions): Services {
  const { brokerId, metrics, replicas, metadata, leaders, controller } = options;
  const accessControl = createAccessControl(options);
  const { access, audit, quotas } = accessControl;
  const clients = new ConnectedClients();
  const finder = new PartitionFinder({ access, replicas, metadata });
  const budget = new ByteBudget(options.produceInflightBytes);
  const refusals = new TopicRefusals(options.accessHost);
  const topicOptions = { ...options, access, refusals, defaults: options.topicDefaults };
  const topicConfig = new TopicConfigService({ ...topicOptions, audit });
  const recodedReads = new RecodedReads(metrics, options.recoder);
  const topics = new TopicService({ ...topicOptions, topicConfig, finder });
  const queueFinder = new QueueFinder({ access, replicas, metadata });
  const queueOptions = { ...options, ...options.steadyTime, access, finder: queueFinder };
  const queues = new QueueService({ ...queueOptions, topics });
  const transactionRights = new TransactionRights(access);
  const produce = new ProduceService({ ...options, finder, transactionRights, quotas, budget });
  const { backpressure } = produce;
  const resultOptions = { ...queueOptions, backpressure, partitionClock: options.clock };
  const resultWriter = new ResultWriter(resultOptions);
  const work = new WorkService({ ...queueOptions, quotas, queues, resultWriter });
  const groups = new GroupService({ access, metadata, coordinator: options.coordinator });
  const kafkaGroups = new KafkaGroupService({ access, coordinator: options.coordinator });
  const producerIds = new ProducerIds(brokerId, controller);
  metrics.watchInflightBytes(() => backpressure.usedBytes);
  return {
    ...accessControl,
    brokerId,
    metadata,
    leaders,
    finder,
    produce,
    streams: new StreamService({ finder, access, quotas, produce, metrics }),
    erasures: new ErasureService({ ...options, finder }),
    fetch: new FetchService({ ...options, finder, access, quotas, recodedReads }),
    recodedReads,
    offsets: new OffsetsService(finder, transactionRights, { ...options, access }),
    groups,
    kafkaGroups,
    transactions: new TransactionService({
      access,
      rights: transactionRights,
      metadata,
      coordinator: options.transactionCoordinator,
      groups,
      kafkaGroups,
    }),
    shareGroups: new ShareGroupService({ ...queueOptions, work, queues }),
    work,
    queues,
    results: new ResultService(resultOptions),
    schedules: new ScheduleService({ ...queueOptions, partitionClock: options.clock }),
    topics,
    topicConfig,
    topicRefusals: refusals,
    broker: new BrokerService({ ...options, access, info: options.brokerInfo }),
    cluster: new ClusterService({ ...options, clients, access, producerIds }),
    archive: new ArchiveService({ ...options, access, finder }),
    drains: new DrainService({ brokerId, access, drains: options.drains }),
    elections: new ElectionService({ ...options, access }),
    settings: new SettingsService({ ...options, access, info: options.brokerInfo }),
    repairs: new RepairService({ ...options, access, refusals }),
    scrub: new ScrubService({ access, metadata, scrub: options.scrub }),
    clients,
    metrics,
  };
}
