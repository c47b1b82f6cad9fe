import type { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumerSerdes } from "../core/consumed-record.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ConsumerEvents } from "./consumer-events.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import { PartitionOwner } from "./partition-owner.ts";
import type { PartitionReader } from "./partition-reader.ts";
import { PartitionTable } from "./partition-table.ts";
import { ReadingControls } from "./reading-controls.ts";

/** What gets a consumer its partitions and fetches them, however the records are then read. */
export interface ConsumerDependencies<Key, Value> {
  readonly queue: BatchQueue<Key, Value>;
  readonly table: PartitionTable;
  readonly controls: ReadingControls;
  readonly owner: PartitionOwner;
}

interface DependencyOptions<Key, Value> {
  readonly settings: ConsumerSettings;
  readonly scope: Scope;
  /** Ends the streams to the brokers when it closes. */
  readonly fetching: Scope;
  readonly serdes: ConsumerSerdes<Key, Value>;
  readonly events: ConsumerEvents;
  readonly reader: PartitionReader;
  readonly isMirror?: boolean;
  readonly onOutOfRange: (feed: Feed, error: CodedError) => void;
}

/** Creates and connects the dependencies. They call no broker until `owner.begin`. */
export function consumerDependencies<Key, Value>(
  cluster: Cluster,
  options: DependencyOptions<Key, Value>,
): ConsumerDependencies<Key, Value> {
  const { settings, scope, events, reader, isMirror = false, ...fetch } = options;
  const queue = new BatchQueue<Key, Value>({
    ...fetch,
    cluster,
    scope,
    bufferBytes: settings.bufferBytes,
    order: "paced",
    endOf: () => Number.POSITIVE_INFINITY,
    onData: () => {},
    isUncommitted: settings.isUncommitted,
  });
  const table = new PartitionTable(queue.fetcher);
  const controls = new ReadingControls(cluster, {
    settings,
    scope,
    table,
    reader: () => owner.reader,
    hasStarted: () => owner.hasStarted,
  });
  const owner: PartitionOwner = new PartitionOwner(cluster, {
    settings,
    scope,
    table,
    controls,
    events,
    reader,
    isMirror,
    wake: () => queue.wake(),
    fail: (error) => queue.fail(error),
  });
  scope.onClose(() => {
    table.abortAll(scope.closedError());
    queue.wake();
  });
  return { queue, table, controls, owner };
}
