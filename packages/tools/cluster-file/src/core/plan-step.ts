import type { Grant } from "@stratalog/access";
import type {
  ConfigChanges,
  NewQueue,
  NewTopic,
  QueueSettings,
  UserQuota,
} from "@stratalog/client";
import type { ScheduleRequest } from "@stratalog/services";
import type { ClusterState } from "./cluster-state.ts";
import type { Given } from "./file-node.ts";
import type { Problems } from "./problems.ts";

export interface QueueAddress {
  readonly name: string;
  readonly topic: string;
}

/** One call of the SDK. Where it names no other thing, it is about the step's `name`. */
export type StepCall =
  | { readonly type: "createTopic"; readonly topic: NewTopic }
  | { readonly type: "alterConfig"; readonly changes: ConfigChanges }
  | { readonly type: "addPartitions"; readonly total: number }
  | { readonly type: "alterReplicationFactor"; readonly factor: number }
  | { readonly type: "createQueue"; readonly queue: NewQueue }
  | { readonly type: "alterQueue"; readonly queue: QueueAddress; readonly settings: QueueSettings }
  | { readonly type: "schedule"; readonly queue: QueueAddress; readonly schedule: ScheduleRequest }
  | { readonly type: "unschedule"; readonly queue: QueueAddress }
  | {
      readonly type: "createUser";
      readonly passwordFile: Given<string> | undefined;
      readonly grants: readonly Grant[];
    }
  | { readonly type: "setPassword"; readonly passwordFile: Given<string> }
  | { readonly type: "grant" | "revoke"; readonly grants: readonly Grant[] }
  | { readonly type: "enableUser" | "disableUser" }
  | { readonly type: "setQuota"; readonly limits: UserQuota };

/** An option that changes. Null means that it has no value, and a new thing has no `before`. */
export interface Difference {
  readonly option: string;
  readonly before?: unknown;
  readonly after: unknown;
}

/** What a change would lose, and the line that asks for it. */
export type Loss = Given<string>;

/**
 * The phases of a plan. Within a topic, each lifts the restrictions that would refuse the next:
 * a rate limit and a key index refuse more partitions, compaction refuses a queue, and a unique
 * queue refuses more partitions again. What deletes records waits until new queues hold theirs,
 * and erasure waits for its key index. A new password for the user who applies the file ends
 * its session.
 */
export const PHASES = [
  "new topics",
  "queue settings",
  "more replicas",
  "key index off",
  "more partitions",
  "compaction off",
  "new queues",
  "topic settings",
  "erasure",
  "fewer replicas",
  "schedules",
  "new users",
  "disabled users",
  "passwords",
  "grants",
  "revocations",
  "enabled users",
  "quotas",
  "own password",
] as const;

/** One call that brings the cluster closer to the file. */
export interface PlanStep {
  readonly phase: (typeof PHASES)[number];
  readonly action: "create" | "change" | "delete";
  readonly kind: "topic" | "queue" | "schedule" | "user" | "quota";
  readonly name: string;
  readonly line: number;
  readonly differences: readonly Difference[];
  /** A step with losses needs `--yes`. */
  readonly losses?: readonly Loss[];
  /** A broker's dry run would refuse the step for want of an earlier one. */
  readonly isDependent?: boolean;
  /** The permissions of a dependent step, unless the dry run of an earlier step checks them. */
  readonly needs?: readonly Grant[];
  readonly call: StepCall;
}

/** What every part of the planning reads, and where it reports. */
export interface Planning {
  readonly state: ClusterState;
  readonly nowMs: number;
  readonly problems: Problems;
  /** What is worth knowing, but stops nothing. */
  readonly notes: Given<string>[];
}
