import { decodeUtf8 } from "@stratalog/base";
import type { WireClient } from "@stratalog/gateways/testing";
import {
  createTopicsApi,
  deleteRecordsApi,
  fetchApi,
  incrementalAlterConfigsApi,
  listOffsetsApi,
  NO_UUID,
  produceApi,
} from "@stratalog/kafka-protocol";
import { decodeBatch, endOffsetOf, type RecordView, totalBytesOf } from "@stratalog/record-batch";
import { setTimeout as delay } from "node:timers/promises";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { Script, Step } from "./scripts.ts";

const TOPIC_RESOURCE = 2;
const [LATEST, EARLIEST] = [-1, -2];
/** Kafka's partitions apply a setting a moment after the answer. */
const SETTING_MS = 500;
const timeoutMs = 10_000;

/** The topic of a script in one of the two systems. */
export class ScriptedTopic {
  readonly #client: WireClient;
  readonly #name: string;

  constructor(client: WireClient, name: string) {
    this.#client = client;
    this.#name = name;
  }

  /** Creates the topic and runs the steps. Gives each one's error code and offset. */
  async run({ config, steps }: Script): Promise<readonly unknown[]> {
    const configs = Object.entries(config).map(([name, value]) => ({ name, value }));
    const topic = { name: this.#name, numPartitions: 1, replicationFactor: 1, configs };
    await this.#client.call(createTopicsApi, 7, { topics: [{ assignments: [], ...topic }] });
    await eventually(`${this.#name} has a leader`, async () => (await this.offsetAt(LATEST)) === 0);
    const answers: unknown[] = [];
    for (const step of steps) answers.push(await this.take(step));
    return answers;
  }

  /** What a reader from the start gets, a line for each record. */
  async lines(): Promise<readonly string[]> {
    const lines: string[] = [];
    const end = await this.offsetAt(LATEST);
    for (let offset = await this.offsetAt(EARLIEST); offset < end;) {
      const batch = await this.#batchAt(offset);
      for (const record of decodeBatch(batch))
        if (record.offset >= offset) lines.push(lineOf(record));
      offset = endOffsetOf(batch, 0);
    }
    return lines;
  }

  async offsetAt(timestamp: number): Promise<number> {
    const topics = [{ name: this.#name, partitions: [{ partitionIndex: 0, timestamp }] }];
    const answer = await this.#client.call(listOffsetsApi, 7, {
      replicaId: -1,
      isolationLevel: 0,
      topics,
    });
    return answer.topics[0]?.partitions[0]?.offset ?? -1;
  }

  /** One batch for each request, so that many requests begin in a hole. */
  async #batchAt(fetchOffset: number): Promise<Uint8Array> {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }];
    const topics = [{ topic: this.#name, topicId: NO_UUID, partitions }];
    const answer = await this.#client.call(fetchApi, 12, { maxWaitMs: 0, minBytes: 1, topics });
    const bytes = answer.responses[0]?.partitions[0]?.records ?? new Uint8Array(0);
    if (bytes.length === 0) throw new Error(`${this.#name} gives nothing at ${fetchOffset}`);
    return bytes.subarray(0, totalBytesOf(bytes, 0));
  }

  async take(step: Step): Promise<unknown> {
    const name = this.#name;
    if ("produce" in step) {
      const topicData = [{ name, partitionData: [{ index: 0, records: [step.produce] }] }];
      const answer = await this.#client.call(produceApi, 9, { acks: -1, timeoutMs, topicData });
      const { errorCode, baseOffset, recordErrors } =
        answer.responses[0]?.partitionResponses[0] ?? {};
      return [errorCode, baseOffset, recordErrors?.map(({ batchIndex }) => batchIndex)];
    }
    if ("deleteBefore" in step) {
      const topics = [{ name, partitions: [{ partitionIndex: 0, offset: step.deleteBefore }] }];
      return (await this.#client.call(deleteRecordsApi, 2, { topics, timeoutMs })).topics;
    }
    const configs = Object.entries(step.set).map(([setting, value]) => {
      return { name: setting, configOperation: 0, value };
    });
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: name, configs }];
    const answer = await this.#client.call(incrementalAlterConfigsApi, 1, {
      resources,
      validateOnly: false,
    });
    await delay(SETTING_MS);
    return answer.responses[0]?.errorCode;
  }
}

function lineOf({ offset, timestampMs, key, value, headers }: RecordView): string {
  const fields = [key, value, ...headers.map((header) => header.value)];
  return JSON.stringify([
    offset,
    timestampMs,
    ...fields.map((bytes) => bytes && decodeUtf8(bytes)),
  ]);
}
