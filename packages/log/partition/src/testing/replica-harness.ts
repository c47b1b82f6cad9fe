import { encodeUtf8, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import type { AskCoordinator } from "@stratalog/transactions";
import type { StoragePressure } from "../io/overload-errors.ts";
import type { ProducerBudget } from "../core/producer-budget.ts";
import { Deadlines } from "../io/deadlines.ts";
import { PartitionReplica } from "../io/partition-replica.ts";
import type { PartDefinitions, PartsOf } from "../io/parts/part.ts";
import type { SnapshotPlace } from "../io/parts/part-store.ts";
import {
  PARTITION_CONFIG_DEFAULTS,
  type PartitionConfig,
  type PartitionLimits,
} from "../partition-config.ts";
import type { RackRoutes } from "../ports/rack-routes.ts";
import { FakeReplication } from "./fake-replication.ts";
import { MemoryLog } from "./memory-log.ts";

/** One replica of topic "orders" with a fake Raft group. */
export interface ReplicaHarness {
  readonly time: ManualTime;
  readonly log: MemoryLog;
  readonly raft: FakeReplication;
  readonly replica: PartitionReplica;
}

type HarnessWith<Definitions extends PartDefinitions> = ReplicaHarness & {
  readonly parts: PartsOf<Definitions>;
};

export interface HarnessOptions {
  readonly log?: MemoryLog;
  readonly snapshots?: SnapshotPlace;
  readonly askCoordinator?: AskCoordinator;
  readonly racks?: RackRoutes;
  readonly limits?: Partial<PartitionLimits>;
  readonly producerBudget?: ProducerBudget;
  readonly config?: Partial<PartitionConfig>;
  readonly pressure?: () => StoragePressure;
  readonly time?: ManualTime;
  /** By default the error rejects the call that met it. */
  readonly onFatal?: (error: Error) => void;
}

function rethrow(error: Error): never {
  throw error;
}

/** A replica that was just opened and has no leader. */
export async function openReplica<Definitions extends PartDefinitions>(
  options: HarnessOptions = {},
  definitions?: Definitions,
): Promise<HarnessWith<Definitions>> {
  const time = options.time ?? new ManualTime();
  const log = options.log ?? new MemoryLog();
  const replicaOptions = {
    topic: "orders",
    partition: 0,
    log,
    clock: time,
    deadlines: new Deadlines(time, time),
    logger: silentLogger,
    onFatal: options.onFatal ?? rethrow,
    config: { ...PARTITION_CONFIG_DEFAULTS, ...options.config },
    racks: options.racks,
    producerBudget: options.producerBudget,
    askCoordinator: options.askCoordinator,
    ...(options.limits === undefined ? {} : { limits: options.limits }),
    ...(options.pressure === undefined ? {} : { pressure: options.pressure }),
    ...(options.snapshots === undefined ? {} : { snapshots: options.snapshots }),
  };
  const { replica, parts } = await PartitionReplica.open(replicaOptions, definitions);
  const raft = new FakeReplication(log, replica);
  replica.attach(raft);
  return { time, log, raft, replica, parts };
}

/** A leader that is ready for producers. */
export async function openLeader<Definitions extends PartDefinitions>(
  options: HarnessOptions = {},
  definitions?: Definitions,
): Promise<HarnessWith<Definitions>> {
  const harness = await openReplica(options, definitions);
  harness.raft.becomeLeader();
  harness.raft.commit();
  return harness;
}

export interface TestBatch {
  readonly values?: readonly string[];
  readonly timestampMs?: number;
  readonly producer?: {
    readonly id: number;
    readonly epoch: number;
    readonly sequence: number;
    readonly isTransactional?: boolean;
  };
}

/** A batch of records without keys, by default one. */
export function testBatch(batch: TestBatch = {}): Uint8Array {
  const { values = ["value"], timestampMs = 1_000, producer } = batch;
  const builder = new BatchBuilder(
    producer === undefined
      ? {}
      : {
          producerId: producer.id,
          producerEpoch: producer.epoch,
          baseSequence: producer.sequence,
          isTransactional: producer.isTransactional ?? false,
        },
  );
  for (const value of values) {
    builder.append({ key: null, value: encodeUtf8(value), timestampMs });
  }
  return builder.build();
}
