import { setMaxListeners } from "node:events";
import { CodedError, machineTime, type Time } from "@stratalog/base";
import type { Admin, Stratalog, TopicDescription } from "@stratalog/client";
import { importError } from "../core/import-error.ts";
import { SOURCE_SETTING } from "../core/kept-settings.ts";
import type { SourceGroup } from "../core/source-info.ts";
import { Retrier } from "./retrier.ts";

/** Options of `ImportTarget`. */
export interface TargetOptions {
  /** A client of the target cluster. */
  readonly client: Stratalog;
  /** Aborts the step at once. The work that it has done stays valid. */
  readonly signal: AbortSignal;
  /** Receives notes and warnings for the operator. */
  readonly note: (text: string) => void;
  /** How long a step retries without any progress before it fails. Default 120,000. */
  readonly retryTimeoutMs?: number;
}

/** A commit can carry 256 KiB of metadata, and each offset may have 4 KiB. */
const OFFSETS_PER_COMMIT = 64;
const CALL_TIMEOUT_MS = 30_000;

type Connection = Awaited<ReturnType<Stratalog["connection"]>>;
declare const call: Connection["call"];
type NewQueue = Parameters<typeof call<"QueueService", "createQueue">>[2];
type ImportedQueues = Parameters<typeof call<"ProduceService", "importBatches">>[2]["queues"];
type CallLimits = Parameters<Connection["call"]>[3];

/** The cluster that an import fills, whatever its source. Requests retry temporary failures. */
export class ImportTarget {
  readonly admin: Admin;
  readonly retrier: Retrier;
  readonly time: Time = machineTime;
  /** The options for every call to the target cluster. */
  readonly call: { readonly signal: AbortSignal };
  readonly note: TargetOptions["note"];
  readonly #client: Stratalog;

  constructor({ client, signal, note, retryTimeoutMs = 120_000 }: TargetOptions) {
    // Every waiting partition adds an abort listener.
    setMaxListeners(0, signal);
    this.#client = client;
    this.note = note;
    this.admin = client.admin();
    this.retrier = new Retrier({ time: this.time, signal, note, retryTimeoutMs });
    this.call = { signal };
  }

  /** Describes the target cluster's topic of that name, if there is one. */
  describeTarget(name: string): Promise<TopicDescription | undefined> {
    return this.retrier.retry(() =>
      this.admin.describeTopic(name, this.call).catch((error: unknown) => {
        const { code } = CodedError.from(error);
        if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "INVALID_TOPIC") return undefined;
        throw error;
      }),
    );
  }

  /** Returns the start or end offsets of a target topic's partitions. */
  async targetOffsets(
    topic: string,
    partitions: readonly number[],
    at: "earliest" | "latest",
  ): Promise<readonly number[]> {
    const lookup = { topic, partitions, at };
    const found = await this.retrier.retry(() => this.admin.listOffsets(lookup, this.call));
    return found.map(({ offset }) => Number(offset));
  }

  /** Commits a group's offsets. `nextStep` is what the operator does after stopping its members. */
  async commitGroup(
    { groupId, offsets }: Pick<SourceGroup, "groupId" | "offsets">,
    nextStep: string,
  ): Promise<void> {
    try {
      for (let from = 0; from < offsets.length; from += OFFSETS_PER_COMMIT) {
        const some = offsets.slice(from, from + OFFSETS_PER_COMMIT);
        await this.retrier.retry(() => this.admin.commitOffsets(groupId, some, this.call));
      }
    } catch (thrown) {
      const { code, message } = CodedError.from(thrown);
      if (code === "UNKNOWN_MEMBER" || code === "GROUP_NOT_EMPTY") {
        const problem = `group ${groupId} has members in this cluster: stop them, and ${nextStep}`;
        throw importError("GROUP_NOT_EMPTY", problem);
      }
      throw new CodedError(code, `group ${groupId} cannot be copied: ${message}`, {
        cause: thrown,
      });
    }
  }

  /** Makes gRPC calls that the SDK does not offer, at a partition's leader or else at any broker. */
  request<T>(
    send: (connection: Connection, limits: CallLimits) => Promise<T>,
    place?: { readonly topic: string; readonly partition: number },
  ): Promise<T> {
    const limits = { ...this.call, timeoutMs: CALL_TIMEOUT_MS };
    return this.retrier.retry(async () => {
      const brokerId = place && (await this.#leaderOf(place.topic, place.partition));
      return await send(await this.#client.connection({ ...this.call, brokerId }), limits);
    });
  }

  async #leaderOf(topic: string, partition: number): Promise<number | undefined> {
    const { partitions } = await this.admin.describeTopic(topic, this.call);
    return partitions[partition]?.leader;
  }

  /** Creates a queue unless its topic has it, and resolves to whether it is new. */
  async createQueue(
    wanted: NewQueue & { readonly queue: string; readonly topic: string },
  ): Promise<boolean> {
    const { queue, topic } = wanted;
    return await this.request(async (connection, limits) => {
      const { queues } = await connection.call("QueueService", "listQueues", { topic }, limits);
      if (queues.some(({ name }) => name === queue)) return false;
      await connection.call("QueueService", "createQueue", wanted, limits);
      return true;
    });
  }

  /** Replaces the jobs of a queue in a partition whose records are all imported. */
  async importJobs(
    place: { readonly topic: string; readonly partition: number; readonly endOffset: number },
    queue: NonNullable<ImportedQueues>[number],
  ): Promise<void> {
    const { topic, partition, endOffset: nextOffset } = place;
    const request = { topic, partition, expectedOffset: nextOffset, nextOffset, queues: [queue] };
    await this.request(
      (connection, limits) => connection.call("ProduceService", "importBatches", request, limits),
      place,
    );
  }

  /** Opens a topic to producers, and applies the settings in `set` with the same change. */
  async open(topic: string, set: Readonly<Record<string, string>> = {}): Promise<void> {
    const change = { set, reset: [SOURCE_SETTING] };
    await this.retrier.retry(() => this.admin.alterConfig(topic, change, this.call));
  }
}
