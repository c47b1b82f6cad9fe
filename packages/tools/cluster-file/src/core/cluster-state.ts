import type {
  AccessDescription,
  QueueSummary,
  TopicDescription,
  UserDescription,
} from "@stratalog/client";
import type { ScheduleRequest } from "@stratalog/services";

/** What a cluster has, as far as a file or an export needs it. */
export interface ClusterState {
  readonly brokerCount: number;
  readonly topics: ReadonlyMap<string, TopicInCluster>;
  readonly queues: readonly QueueInCluster[];
  /** Undefined unless it was asked for. */
  readonly access: AccessInCluster | undefined;
  /** For the existing users to whom a file gives a `passwordFile`. */
  readonly passwords?: ReadonlyMap<string, PasswordMatch>;
}

/** How a user's password compares with its file. That of a disabled user cannot be tried. */
export type PasswordMatch = "same" | "different" | "none stored" | "disabled" | "no file";

export interface TopicInCluster
  extends Pick<TopicDescription, "name" | "replicationFactor" | "growsWithCluster" | "config"> {
  readonly partitionCount: number;
  /** Whether it never had a record. This is looked up only where a plan can depend on it. */
  readonly isUnused?: boolean;
  /** Whether its key index is unfinished. This is looked up only if a file turns erasure on. */
  readonly isBuildingIndex?: boolean;
}

export interface QueueInCluster extends QueueSummary {
  /** Empty unless they were asked for. */
  readonly schedules: readonly ScheduleRequest[];
}

export interface AccessInCluster extends AccessDescription {
  readonly users: ReadonlyMap<string, UserDescription>;
}

/** The settings that a topic has itself, without the defaults. */
export function ownSettings(topic: TopicInCluster | undefined): Record<string, string> {
  const own = topic?.config.filter(({ source }) => source === "topic") ?? [];
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}
