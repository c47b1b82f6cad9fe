import { type BrokerId, CodedError, type Random, refusalError, type Timers } from "@stratalog/base";
import {
  awaitsDirectory,
  brokersOf,
  brokerStateOf,
  type ControllerCommand,
  handleControllerCommand,
  type MetadataImage,
  targetReplicas,
  topicByName,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import { ANSWER_SHARE, type Call } from "../call.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";
import type { RepairRequest, Repairs, RepairsView } from "../ports/repairs.ts";
import type { StoreReplacements } from "../ports/store-replacements.ts";
import type { TopicRefusals } from "../topics/topic-refusals.ts";
import { existingPartition, type PartitionName } from "../topics/partition-finder.ts";
import { checkCurrent, followChange } from "./metadata-wait.ts";

/** A change that may be checked without being made. */
interface Change {
  readonly isDryRun: boolean;
}

export interface RepairServiceOptions {
  readonly access: Access;
  readonly refusals: TopicRefusals;
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly repairs: Repairs;
  readonly stores: Pick<StoreReplacements, "checkTakeOver">;
  readonly random: Random;
  readonly timers: Timers;
}

/**
 * Changes where replicas are. A call resolves when the controller has accepted the change, before
 * anything has moved, and may be repeated. Rejects with CodedErrors.
 */
export class RepairService {
  readonly #options: RepairServiceOptions;

  constructor(options: RepairServiceOptions) {
    this.#options = options;
  }

  async describe(call: Call): Promise<RepairsView> {
    this.#options.access.demand(call.principal, "describeCluster");
    checkCurrent(this.#options.metadata);
    return await this.#request({ type: "describe" }, call);
  }

  /** Replaces unreachable and damaged replicas at once, without the usual grace period. */
  async repairNow(call: Call): Promise<RepairsView> {
    this.#admit("repair", call);
    return await this.#request({ type: "repair-now" }, call);
  }

  async rebalance({ isDryRun }: Change, call: Call): Promise<RepairsView> {
    this.#admit("rebalance", call);
    return await this.#request({ type: "rebalance", isDryRun }, call);
  }

  /** Moves a partition to some brokers, the preferred leader first. */
  async move(
    move: PartitionName & Change & { readonly brokers: readonly number[] },
    call: Call,
  ): Promise<void> {
    this.#admit("move", call);
    const { topic, partition, isDryRun } = move;
    existingPartition(this.#options.metadata, move);
    const brokers = move.brokers.map((id) => this.#knownBroker(id));
    await this.#request({ type: "move", topic, partition, brokers, isDryRun }, call);
    if (!isDryRun) await this.#followTarget(move, brokers, call);
  }

  /**
   * Takes a partition back to the replicas that it had before the move. Resolves with whether it
   * was moving.
   */
  async cancelMove({ topic, partition }: PartitionName, call: Call): Promise<boolean> {
    this.#admit("cancel a move", call);
    const before = existingPartition(this.#options.metadata, { topic, partition });
    // The controller is asked in any case, because this broker's copy may lack the move.
    await this.#request({ type: "cancel-move", topic, partition }, call);
    if (before.wanted === undefined) return false;
    await this.#followTarget({ topic, partition }, brokersOf(before.replicas), call);
    return true;
  }

  /** Marks brokers as leaving, or takes the mark back. */
  async decommission(
    change: Change & { readonly brokers: readonly number[]; readonly isLeaving: boolean },
    call: Call,
  ): Promise<void> {
    this.#admit("decommission", call);
    const { isLeaving } = change;
    const brokerIds = [...new Set(change.brokers)].map((id) => this.#knownBroker(id));
    await this.#submit(
      { type: "decommission-brokers", brokerIds, isLeaving },
      change,
      call,
      // A marked broker is "leaving" or already "removed"; an unmarked one is "in".
      (image) => brokerIds.every((id) => (brokerStateOf(image, id).status !== "in") === isLeaving),
    );
  }

  /** Declares a broker's data directory lost, so that the broker may join with a new one. */
  async replace(
    change: Change & { readonly broker: number; readonly acceptsLoss: boolean },
    call: Call,
  ): Promise<void> {
    this.#admit("replace", call);
    const brokerId = this.#knownBroker(change.broker);
    const { firstEpoch } = brokerStateOf(this.#options.metadata.image, brokerId);
    const command = { type: "replace-broker", brokerId, acceptsLoss: change.acceptsLoss } as const;
    await this.#submit(command, change, call, (image) => {
      // The broker may have joined with its new directory already. The replacement then shows only
      // in a higher `firstEpoch`, the lowest replica epoch that is valid on the broker.
      return (
        awaitsDirectory(image, brokerId) || brokerStateOf(image, brokerId).firstEpoch > firstEpoch
      );
    });
  }

  /**
   * Lets a restored cluster delete the objects under its earlier ids. Resolves with those that it
   * could not delete under before. The check that none of them runs takes up to half a minute.
   */
  async takeOverArchive(change: Change, call: Call): Promise<readonly string[]> {
    this.#admit("take over", call);
    const foreignIn = ({ archive }: MetadataImage): readonly string[] =>
      archive?.earlier.filter((one) => !one.isTakenOver).map((one) => one.clusterId) ?? [];
    const clusterIds = foreignIn(this.#options.metadata.image);
    if (clusterIds.length === 0) return [];
    await this.#options.stores.checkTakeOver(clusterIds, call.signal);
    const command = { type: "change-archive", takesOver: true } as const;
    await this.#submit(command, change, call, (image) => foreignIn(image).length === 0);
    return clusterIds;
  }

  /** Sets the replication factor of a topic, internal or not. */
  async alterReplicationFactor(
    change: Change & { readonly name: string; readonly replicationFactor: number },
    call: Call,
  ): Promise<void> {
    const { name, replicationFactor } = change;
    const request = { action: "change", topic: name, principal: call.principal } as const;
    await this.#options.refusals.watch(request, async () => {
      this.#options.access.demand(call.principal, "alterTopic", name);
      checkCurrent(this.#options.metadata);
      const command = { type: "alter-replication-factor", name, replicationFactor } as const;
      await this.#submit(command, change, call, (image) => {
        return topicByName(image, name)?.replicationFactor === replicationFactor;
      });
    });
  }

  /** Throws unless the caller may manage the cluster and repairs are available. */
  #admit(action: string, { principal }: Call): void {
    this.#options.access.demand(principal, "manageCluster", action);
    checkCurrent(this.#options.metadata);
  }

  /** A broker that is or was in the cluster. */
  #knownBroker(id: number): BrokerId {
    const { brokers, brokerStates } = this.#options.metadata.image;
    // The casts are safe: an invalid id is in neither map.
    const known = brokers.get(id as BrokerId) ?? brokerStates.get(id as BrokerId);
    if (known !== undefined) return known.brokerId;
    throw new CodedError("UNKNOWN_BROKER", `there is no broker ${id}`);
  }

  #request(request: RepairRequest, { timeoutMs }: Call): Promise<RepairsView> {
    // Ends before the caller's own timeout, so that the caller learns that the controller is
    // missing and does not blame this broker.
    return this.#options.repairs.request(request, {
      timeoutMs: Math.ceil(timeoutMs * ANSWER_SHARE),
    });
  }

  /**
   * Submits a command to the controller and waits until this broker's metadata shows it. A dry run
   * only checks the command against that metadata.
   */
  async #submit(
    command: ControllerCommand,
    { isDryRun }: Change,
    call: Call,
    isApplied: (image: MetadataImage) => boolean,
  ): Promise<void> {
    const { metadata, controller, random } = this.#options;
    if (isDryRun) {
      const verdict = handleControllerCommand(metadata.image, command, { random });
      if (!verdict.ok) throw refusalError(verdict);
      return;
    }
    await controller.submit(command, { timeoutMs: call.timeoutMs });
    await this.#follow(call, isApplied);
  }

  /** Waits until this broker's metadata shows that the partition is on, or moving to, `brokers`. */
  #followTarget(
    { topic, partition }: PartitionName,
    brokers: readonly BrokerId[],
    call: Call,
  ): Promise<void> {
    return this.#follow(call, (image) => {
      const set = topicByName(image, topic)?.partitions[partition];
      return set === undefined || brokersOf(targetReplicas(set)).join() === brokers.join();
    });
  }

  /** Waits until this broker's metadata shows a change, so that the caller's next read sees it. */
  #follow({ timeoutMs }: Call, isApplied: (image: MetadataImage) => boolean): Promise<void> {
    const { metadata, timers } = this.#options;
    return followChange(metadata, { timers, timeoutMs }, () => isApplied(metadata.image));
  }
}
