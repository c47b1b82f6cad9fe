// What a cluster file asks for. An absent option stays as it is in the cluster.
import type { Grant } from "@stratalog/access";
import type { ScheduleRequest } from "@stratalog/services";
import type { Given } from "./file-node.ts";

export interface ClusterFile {
  /** The profile of the cluster that the file is meant for. */
  readonly profile: Given<string> | undefined;
  readonly topics: readonly WantedTopic[];
  readonly queues: readonly WantedQueue[];
  readonly users: readonly WantedUser[];
  readonly quotas: readonly WantedQuota[];
}

export interface NamedEntry {
  readonly name: string;
  readonly line: number;
}

/** Options by their names in the SDK. Null removes a limit. */
export type GivenOptions = ReadonlyMap<string, Given<unknown>>;

export interface TopicOptions {
  readonly partitions: Given<number> | undefined;
  readonly replicationFactor: Given<number> | undefined;
  /** By the names in `config`, also those that typed options such as `keyIndex` stand for. */
  readonly settings: ReadonlyMap<string, WantedSetting>;
}

/** Null returns the setting to its default. */
export interface WantedSetting extends Given<string | null> {
  /** The option that the file has used for it. */
  readonly option: string;
  /** The option only turns a feature on, so a number that the topic has already stays. */
  readonly isSwitch?: boolean;
}

export interface WantedTopic extends NamedEntry, TopicOptions {}

export interface WantedQueue extends NamedEntry {
  readonly topic: Given<string> | undefined;
  /** The options that belong to the queue itself. */
  readonly options: GivenOptions;
  readonly ofTopic: TopicOptions;
  readonly schedules: Given<readonly WantedSchedule[]> | undefined;
}

export interface WantedSchedule extends NamedEntry, ScheduleRequest {}

export interface WantedUser extends NamedEntry {
  readonly passwordFile: Given<string> | undefined;
  readonly disabled: Given<boolean> | undefined;
  /** Including those of its roles. */
  readonly grants: readonly Grant[];
}

/** `name` is that of a user, or "default". */
export interface WantedQuota extends NamedEntry {
  readonly limits: GivenOptions;
}
