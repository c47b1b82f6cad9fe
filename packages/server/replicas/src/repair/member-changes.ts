import {
  type Clock,
  type GroupNumber,
  type Logger,
  replicaIdentity,
  replicaNumber,
  type Timer,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import {
  type ClusterView,
  controllerGroup,
  emptyImage,
  type MetadataImage,
  partitionGroup,
  type PlacedGroup,
  storedTopicChanges,
  targetReplicas,
} from "@stratalog/metadata";
import type { GossipChannel, MemberStep, RaftGroup } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import { ReadyReplicas } from "./ready-replicas.ts";

const ROUND_MS = 100;
const SUBMIT_TIMEOUT_MS = 5_000;

interface MemberChangesOptions {
  readonly view: ClusterView;
  readonly client: Controller;
  /** The replica of a group that runs here, the controller's included. */
  raftGroupOf(group: GroupNumber): RaftGroup | undefined;
  /** Whether a new replica still builds its key index. As a member it could be asked to lead. */
  isPreparing(group: GroupNumber): boolean;
  readonly channel: GossipChannel;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Changes the members of the Raft groups that this broker leads. The controller writes a group's
 * "wanted" replicas into the metadata. Every `ROUND_MS` this class takes one step towards them.
 * Once they are the members, it reports the change to the controller as "settled". It remembers
 * nothing that another leader would need.
 */
export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #ready: ReadyReplicas;
  readonly #stopWatching: () => void;
  /** The partitions with wanted replicas, by topic. */
  readonly #changing = new Map<TopicId, readonly PlacedGroup[]>();
  /** Groups whose report is on its way to the controller. */
  readonly #reporting = new Set<GroupNumber>();
  #steps: ReadonlyMap<GroupNumber, MemberStep> = new Map();
  #timer: Timer | undefined;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
    this.#ready = new ReadyReplicas(options.channel, options.clock);
    this.#stopWatching = options.view.onChange((image, previous) => this.#follow(image, previous));
    this.#follow(options.view.image, emptyImage());
  }

  /** The latest step of each changing group that this broker leads, for people. */
  get steps(): readonly { readonly group: GroupNumber; readonly text: string }[] {
    return Array.from(this.#steps, ([group, step]) => ({ group, text: describeStep(step) }));
  }

  stop(): void {
    this.#stopWatching();
    this.#timer?.cancel();
  }

  #follow(image: MetadataImage, previous: MetadataImage): void {
    for (const [topicId, topic] of storedTopicChanges(image, previous)) {
      const changing = topic?.partitions
        .filter(({ wanted }) => wanted !== undefined)
        .map((partition) => partitionGroup(topic, partition));
      if (changing === undefined || changing.length === 0) this.#changing.delete(topicId);
      else this.#changing.set(topicId, changing);
    }
    this.#schedule();
  }

  #schedule(): void {
    const { view, timers } = this.#options;
    if (this.#changing.size === 0 && view.image.controller.wanted === undefined) return;
    this.#timer ??= timers.after(ROUND_MS, () => {
      this.#timer = undefined;
      this.#round();
      this.#schedule();
    });
  }

  #round(): void {
    const groups = [controllerGroup(this.#options.view.image), ...this.#changing.values()].flat();
    const running: RaftGroup[] = [];
    const steps = new Map<GroupNumber, MemberStep>();
    for (const placed of groups) {
      const raftGroup = placed.set.wanted && this.#options.raftGroupOf(placed.group);
      if (raftGroup === undefined) continue;
      if (!this.#options.isPreparing(placed.group)) running.push(raftGroup);
      if (raftGroup.role === "leader") steps.set(placed.group, this.#step(placed, raftGroup));
    }
    this.#steps = steps;
    // Leaders on other brokers wait to learn that a new replica runs here before they add it.
    this.#ready.report(running);
  }

  #step({ address, group, name, set }: PlacedGroup, raftGroup: RaftGroup): MemberStep {
    const { client, logger } = this.#options;
    const { revision = 0 } = set;
    const step = raftGroup.stepTowards({
      revision,
      replicas: targetReplicas(set).map(replicaNumber),
      isReady: (replica) => this.#ready.has(group, replica),
    });
    if (step.type !== "applying" && step.type !== this.#steps.get(group)?.type) {
      logger.info({ group, name, step: step.type }, `replicas of ${name}: ${describeStep(step)}`);
    }
    if (step.type === "settled" && !this.#reporting.has(group)) {
      this.#reporting.add(group);
      void client
        .submit({ type: "settle-replicas", address, revision }, { timeoutMs: SUBMIT_TIMEOUT_MS })
        .catch((error: unknown) => logger.debug({ group, error }, "not reported as settled yet"))
        .finally(() => this.#reporting.delete(group));
    }
    return step;
  }
}

const STEP_TEXTS: Readonly<Record<MemberStep["type"], string>> = {
  "not-leader": "waiting for a leader",
  outdated: "waiting for newer metadata",
  applying: "waiting for a change of members to commit",
  "awaiting-replica": "waiting for the replica",
  "awaiting-majority": "waiting for a majority of the old and of the new replicas",
  adding: "adding a learner",
  "catching-up": "catching up",
  promoting: "changing the voters",
  "handing-over": "handing the leadership over",
  "leaving-joint": "ending the joint consensus",
  removing: "removing old members",
  settled: "settled",
};

function describeStep(step: MemberStep): string {
  const text = STEP_TEXTS[step.type];
  return "replica" in step ? `${text} on broker ${replicaIdentity(step.replica).brokerId}` : text;
}
