import {
  type BrokerId,
  type GroupNumber,
  type Logger,
  mapConcurrently,
  type Timers,
} from "@stratalog/base";
import { type GroupDescriptor, isContradiction } from "@stratalog/log-store";
import {
  type MetadataImage,
  storedTopic,
  storedTopicChanges,
  type StoredTopics,
  type TopicImage,
} from "@stratalog/metadata";
import type { RunningReplica } from "./hosting.ts";
import { IncomingCopies, type LogCopier } from "./incoming-copies.ts";
import {
  hasMovesOn,
  isDeletedGroup,
  isJoining,
  isObsoleteReplica,
  isOfUnknownTopic,
  isSettledReplica,
  nameOf,
  placedGroups,
  type WantedReplica,
  wantedReplicas,
} from "./replica-plan.ts";
import { type ReplicaDependencies, startReplica } from "./start-replica.ts";

export interface ReconcilerOptions extends ReplicaDependencies {
  readonly broker: BrokerId;
  /** Without a copier, Raft replicates the whole log to a new replica. */
  readonly copier?: LogCopier;
  /** Removes what a closed replica has stored outside its log, such as its snapshot. */
  forgetState(replica: GroupDescriptor): Promise<void>;
  readonly timers: Timers;
  readonly logger: Logger;
}

type Task = () => Promise<void>;
type Failures = readonly unknown[];
type Wanted = ReadonlyMap<GroupNumber, WantedReplica>;

/** Replicas removed at the same time; each syncs and deletes a few files. */
const REMOVALS_MAX = 8;
/**
 * Replicas opened at the same time. They share their syncs, and the messages of their elections.
 * Each such set waits for a turn of the event loop, and turns get slower as more replicas run.
 */
const OPENINGS_MAX = 1_024;

/**
 * Makes the replicas on this broker match an image of the metadata. It reconciles states instead of
 * handling events, so it works from any state. After a `reconcile` that left no work undone, the
 * next call covers only changed topics; otherwise each new topic, and each move between other
 * brokers, would cost as much as the cluster has partitions.
 */
export class ReplicaReconciler {
  readonly running = new Map<GroupNumber, RunningReplica>();
  /** Replicas that stay closed, with the reason. */
  readonly damaged = new Map<GroupNumber, string>();
  readonly copies: IncomingCopies;
  /** Replicas that the last attempt could not open. */
  readonly unopened = new Map<GroupNumber, WantedReplica>();
  readonly #options: ReconcilerOptions;
  /** The topics as of the last `reconcile`, if that left no work undone. */
  #matchedTopics: StoredTopics | undefined;

  /** `onCopied` asks for another call of `reconcile`. */
  constructor(options: ReconcilerOptions, onCopied: () => void) {
    this.#options = options;
    this.copies = new IncomingCopies({ ...options, onDone: onCopied });
  }

  /**
   * Resolves with the errors of replicas that could not be opened or removed. One call at a time.
   *
   * `isCurrent`: the image has everything that was committed before this broker started. Only then
   * are logs created. An older image may still list a replica whose files were deleted since.
   * Created again with an empty log, that replica could vote twice in a term.
   */
  async reconcile(image: MetadataImage, isCurrent: boolean): Promise<Failures> {
    const { broker, logs } = this.#options;
    const changed = this.#changedTopics(image);
    this.#matchedTopics = undefined;
    let failures: Failures;
    if (changed === undefined) {
      failures = await this.#compareAll(image, isCurrent);
      // A log newer than the metadata may be deleted or moved away by the next image. Only a full
      // comparison would notice that, so `#matchedTopics` stays unset.
      const isNewer = ({ group, replicaEpoch }: GroupDescriptor): boolean =>
        group >= image.nextGroup || replicaEpoch >= image.nextEpoch;
      if (logs.groups().some(({ descriptor }) => isNewer(descriptor))) return failures;
    } else {
      const wanted = wantedReplicas(image, broker, changed);
      // A partition has a `revision` once its replica set has changed. Its replica may need a copy
      // first, so only `#compareAll` opens it.
      const mayOpen = ({ partition }: WantedReplica): boolean =>
        isCurrent && partition.revision === undefined;
      failures = await this.#runAll(this.#openings(wanted, mayOpen), OPENINGS_MAX);
    }
    const isMatched = failures.length === 0 && isCurrent && this.copies.all.size === 0;
    if (isMatched) this.#matchedTopics = image;
    return failures;
  }

  /** The topics that changed since `#matchedTopics`; undefined when all must be compared. */
  #changedTopics(image: MetadataImage): readonly TopicImage[] | undefined {
    if (this.#matchedTopics === undefined) return undefined;
    const changed: TopicImage[] = [];
    for (const [topicId, topic] of storedTopicChanges(image, this.#matchedTopics)) {
      // Replicas may have to be removed or copied, which only `#compareAll` does.
      if (topic === undefined) return undefined;
      if (hasMovesOn(this.#options.broker, topic, storedTopic(this.#matchedTopics, topicId)))
        return undefined;
      changed.push(topic);
    }
    return changed;
  }

  /** Reconciles all topics. Removes first: a new replica may replace an old one of its group. */
  async #compareAll(image: MetadataImage, isCurrent: boolean): Promise<Failures> {
    const { broker, logs, copier } = this.#options;
    const wanted = wantedReplicas(image, broker);
    const needsCopy = (group: GroupNumber, replicaEpoch: number): boolean => {
      const replica = wanted.get(group);
      return replica?.self.replicaEpoch === replicaEpoch && isJoining(replica);
    };
    await this.copies.retain(needsCopy);
    for (const group of this.unopened.keys()) {
      if (!wanted.has(group)) this.unopened.delete(group);
    }
    const ofRemovals = await this.#removeUnwanted(image, wanted, isCurrent);
    const discard: Task = async () => copier?.discardExcept(needsCopy);
    const ofCopies = isCurrent ? await this.#runAll([discard]) : [];
    const epochs = new Map(logs.groups().map((log) => [log.group, log.descriptor.replicaEpoch]));
    const mayOpen = (replica: WantedReplica): boolean => {
      const { group } = replica.partition;
      // A log that is on disk already opens only if it is of this very replica.
      if (epochs.has(group) && !this.copies.all.has(group)) {
        return epochs.get(group) === replica.self.replicaEpoch;
      }
      // A joining replica opens after its copy, a settled one (a full member) at once. Any other is
      // left from an abandoned change: without a log it never was a member, and is not needed.
      return (
        isCurrent && (isJoining(replica) ? this.copies.ensure(replica) : isSettledReplica(replica))
      );
    };
    const ofOpenings = await this.#runAll(this.#openings(wanted, mayOpen), OPENINGS_MAX);
    return [...ofRemovals, ...ofCopies, ...ofOpenings];
  }

  /** Deletes the replicas of purged topics, and sets aside those that moved or were replaced. */
  async #removeUnwanted(
    image: MetadataImage,
    wanted: Wanted,
    isCurrent: boolean,
  ): Promise<Failures> {
    const { logs, leaders, logger } = this.#options;
    const placed = placedGroups(image);
    const tasks: Task[] = [];
    const deleted = new Map<string, number>();
    // The controller's log here may contradict the cluster's, as after a broker ran on an old copy
    // of its disk. An unknown topic may then have been lost rather than deleted.
    const isForked = logs
      .groups()
      .some(
        ({ descriptor, reason }) => descriptor.kind === "controller" && isContradiction(reason),
      );
    for (const { group, descriptor } of logs.groups()) {
      const isNumberInUse = placed.has(group);
      const mayBeLostInFork = isForked && (isCurrent || group < image.nextGroup);
      if (isOfUnknownTopic(image, descriptor) && (isNumberInUse || mayBeLostInFork)) {
        tasks.push(() => this.#keepLost(descriptor));
      } else if (isDeletedGroup(image, group, placed)) {
        tasks.push(async () => {
          await this.#delete(descriptor);
          const { topic = "without a name" } = descriptor;
          deleted.set(topic, (deleted.get(topic) ?? 0) + 1);
        });
      } else if (isNumberInUse && isObsoleteReplica(image, descriptor, wanted)) {
        tasks.push(() => this.#setAside(descriptor, { keep: isForked }));
      }
    }
    const failures = await this.#runAll(tasks);
    for (const [topic, replicas] of deleted) {
      const noun = replicas === 1 ? "replica" : "replicas";
      logger.info({ topic, replicas }, `removed ${replicas} ${noun} of topic ${topic}`);
    }
    leaders.retain((group) => !isDeletedGroup(image, group, placed));
    return failures;
  }

  /** Updates the running replicas. Returns tasks that open the missing ones. */
  #openings(replicas: Wanted, mayOpen: (replica: WantedReplica) => boolean): readonly Task[] {
    const tasks: Task[] = [];
    for (const [group, wanted] of replicas) {
      const running = this.running.get(group);
      if (running === undefined) {
        if (!this.damaged.has(group) && mayOpen(wanted)) tasks.push(() => this.#open(wanted));
      } else if (running.wanted.topic !== wanted.topic) {
        this.running.set(group, { ...running, wanted });
        const { topic, partition } = running.wanted;
        const isAffected =
          topic.name !== wanted.topic.name ||
          topic.deletion !== wanted.topic.deletion ||
          topic.config !== wanted.topic.config ||
          topic.queues !== wanted.topic.queues ||
          topic.schedules !== wanted.topic.schedules ||
          topic.keyIndexBuild !== wanted.topic.keyIndexBuild ||
          topic.archiveGeneration !== wanted.topic.archiveGeneration ||
          partition !== wanted.partition;
        if (isAffected) running.replica.updateTopic?.(wanted.topic);
      }
    }
    return tasks;
  }

  /** Runs the tasks, `parallelMax` at a time. Resolves with the errors of those that failed. */
  async #runAll(tasks: readonly Task[], parallelMax = REMOVALS_MAX): Promise<Failures> {
    const failures: unknown[] = [];
    await mapConcurrently(tasks, { concurrency: parallelMax }, async (task) => {
      try {
        await task();
      } catch (error) {
        failures.push(error);
      }
    });
    return failures;
  }

  async #open(wanted: WantedReplica): Promise<void> {
    const { group } = wanted.partition;
    // The entry stays if `startReplica` throws.
    this.unopened.set(group, wanted);
    this.running.set(group, await startReplica(this.#options, wanted));
    this.unopened.delete(group);
    this.copies.forget(group);
    if (!isJoining(wanted)) return;
    const name = nameOf(wanted);
    this.#options.logger.info({ group, name, step: "opened" }, `opened a new replica of ${name}`);
  }

  async #delete(descriptor: GroupDescriptor): Promise<void> {
    const { group } = descriptor;
    const running = await this.#leaveGroup(group);
    if (running === undefined) await this.#options.forgetState(descriptor);
    else await running.replica.close("deleted");
    await this.#options.logs.dropGroup(group);
    this.damaged.delete(group);
  }

  /**
   * Closes a replica and renames its files, which `OldFiles` deletes later. The log must go before
   * the state that is stored outside it. Otherwise a crash in between could leave a trimmed log
   * without that state, and older metadata could open it again.
   */
  async #setAside(
    descriptor: GroupDescriptor,
    { keep }: { readonly keep: boolean },
  ): Promise<void> {
    const { logs, logger } = this.#options;
    const { group, topic, partition } = descriptor;
    const running = await this.#leaveGroup(group);
    await running?.replica.close("stop");
    await logs.dropGroup(group, { setAside: true, keep });
    this.damaged.delete(group);
    await this.#options.forgetState(descriptor);
    const name = `${topic}/${partition}`;
    logger.info({ group, name, step: "set-aside" }, `set the old replica of ${name} aside`);
  }

  async #keepLost(descriptor: GroupDescriptor): Promise<void> {
    await this.#setAside(descriptor, { keep: true });
    const message =
      "the cluster does not know this replica's topic: some broker has run on an older copy of " +
      "its data directory; the files are kept";
    this.#options.logger.error({ ...descriptor }, message);
  }

  async #leaveGroup(group: GroupNumber): Promise<RunningReplica | undefined> {
    const running = this.running.get(group);
    this.running.delete(group);
    await this.#options.host.removeGroup(group);
    return running;
  }
}
