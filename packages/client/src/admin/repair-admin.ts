import { CodedError } from "@stratalog/base";
import type { TopicPartition } from "../core/topic-partition.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import { takeChange } from "./admin-call.ts";
import { ADMIN_OPTIONS } from "./admin-options.ts";
import type { AdminCallOptions } from "./admin-types.ts";
import type { ArchiveReplacement } from "./archive-types.ts";
import { repairsDescription } from "./describe.ts";
import type { RepairsDescription, ReplicaChangeOptions } from "./repair-types.ts";
import { replaceArchive } from "./replace-archive.ts";
import { askForTopic } from "./topic-changes.ts";
import { warnUnlessAllowed } from "./own-permissions.ts";

const UINT32_MAX = 2 ** 32 - 1;
/** Before it describes repairs, the controller waits some seconds for each broker's answer. */
const DESCRIBE_TIMEOUT_MS = 5_000;
/** For this long, a broker watches the store for a sign that the original cluster runs. */
const TAKE_OVER_WAIT_MS = 25_000;

/**
 * Implements the calls of `Admin` that move replicas. Each resolves when the controller has accepted
 * the change, before any data has moved, and is safe to repeat.
 */
export class RepairAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async describeRepairs(options: AdminCallOptions): Promise<RepairsDescription> {
    const { signal } = takeOptions(ADMIN_OPTIONS.describeRepairs, options);
    return repairsDescription(await this.#call("describeRepairs", {}, signal));
  }

  async repairNow(options: AdminCallOptions): Promise<RepairsDescription> {
    const { signal } = takeChange(ADMIN_OPTIONS.repairNow, options);
    return repairsDescription(await this.#call("repairNow", {}, signal));
  }

  async rebalance(options: ReplicaChangeOptions): Promise<RepairsDescription> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.rebalance, options);
    return repairsDescription(await this.#call("rebalance", { validateOnly: isDryRun }, signal));
  }

  async movePartition(
    move: TopicPartition & { readonly brokers: readonly number[] },
    options: ReplicaChangeOptions,
  ): Promise<void> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.movePartition, options, move);
    const request = {
      topic: move.topic,
      partition: wholeNumber("partition", move.partition),
      brokerIds: brokerList(move.brokers),
      validateOnly: isDryRun,
    };
    await this.#call("movePartition", request, signal);
  }

  async cancelMove(place: TopicPartition, options: ReplicaChangeOptions): Promise<boolean> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.cancelMove, options, place);
    const request = { topic: place.topic, partition: wholeNumber("partition", place.partition) };
    if (!isDryRun) return (await this.#call("cancelMove", request, signal)).wasMoving;
    await warnUnlessAllowed(this.#cluster, [{ operation: "manageCluster" }], signal);
    return await this.#isMoving(request, signal);
  }

  async decommissionBrokers(
    brokerIds: readonly number[],
    options: ReplicaChangeOptions,
  ): Promise<void> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.decommissionBrokers, options);
    const request = { brokerIds: brokerList(brokerIds), validateOnly: isDryRun };
    await this.#call("decommissionBrokers", request, signal);
  }

  async cancelDecommission(
    brokerIds: readonly number[],
    options: ReplicaChangeOptions,
  ): Promise<void> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.cancelDecommission, options);
    const request = { brokerIds: brokerList(brokerIds), cancel: true, validateOnly: isDryRun };
    await this.#call("decommissionBrokers", request, signal);
  }

  async replaceBroker(
    brokerId: number,
    options: ReplicaChangeOptions & { readonly acceptLoss?: boolean },
  ): Promise<void> {
    const change = takeChange(ADMIN_OPTIONS.replaceBroker, options);
    const { signal, isDryRun: validateOnly } = change;
    const { acceptLoss } = change.options;
    const request = { brokerId: wholeNumber("brokerId", brokerId), acceptLoss, validateOnly };
    await this.#call("replaceBroker", request, signal);
  }

  async takeOverArchive(options: ReplicaChangeOptions): Promise<readonly string[]> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.takeOverArchive, options);
    const { clusterIds } = await this.#cluster.callAny({
      service: "AdminService",
      method: "takeOverArchive",
      request: { validateOnly: isDryRun },
      effect: "change",
      timeoutMs: this.#cluster.options.requestTimeoutMs + TAKE_OVER_WAIT_MS,
      maxWaitMs: TAKE_OVER_WAIT_MS,
      signal,
    });
    return clusterIds;
  }

  async replaceArchive(options: ReplicaChangeOptions): Promise<ArchiveReplacement> {
    const change = takeChange(ADMIN_OPTIONS.replaceArchive, options);
    return await replaceArchive(this.#cluster, change);
  }

  async alterReplicationFactor(
    name: string,
    replicationFactor: number,
    options: ReplicaChangeOptions,
  ): Promise<void> {
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.alterReplicationFactor, options);
    const request = {
      name,
      replicationFactor: wholeNumber("replicationFactor", replicationFactor),
      validateOnly: isDryRun,
    };
    await this.#call("alterReplicationFactor", request, signal);
  }

  async #isMoving(
    { topic, partition }: TopicPartition,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const found = (await askForTopic(this.#cluster, topic, signal)).partitions[partition];
    if (found !== undefined) return found.move !== undefined;
    const message = `topic ${topic} has no partition ${partition}`;
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic, partition } });
  }

  async #call<M extends UnaryName<"AdminService">>(
    method: M,
    request: MethodRequest<"AdminService", M>,
    signal: AbortSignal | undefined,
  ): Promise<MethodResponse<"AdminService", M>> {
    const effect = method === "describeRepairs" ? "read" : "change";
    // Learns all brokers first, because the change may remove the only one that this client knows.
    if (effect === "change") await this.#cluster.refresh([], signal);
    return await this.#cluster.callAny({
      service: "AdminService",
      method,
      request,
      effect,
      attemptTimeoutMs: DESCRIBE_TIMEOUT_MS,
      signal,
    });
  }
}

function brokerList(ids: readonly number[]): readonly number[] {
  if (Array.isArray(ids)) return ids.map((id: number) => wholeNumber("a broker's id", id));
  throw new CodedError("INVALID_REQUEST", "pass the brokers as a list of their ids");
}

/** Protobuf would turn 2.5 into broker 2, and a missing number into partition 0. */
function wholeNumber(name: string, value: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= UINT32_MAX) return value;
  throw new CodedError("INVALID_REQUEST", `${name} must be an integer, not ${value}`);
}
