import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { eventually } from "../../kit/waits/eventually.ts";

export const IDS = { "message.id.window.ms": "3600000" };
export const INDEXED = { "index.keys": "true" };
export const COMPACTED = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" };
export const TIERED = {
  "remote.storage.enable": "true",
  "remote.upload.interval.ms": "1000",
  "local.retention.bytes": "0",
};

const SEGMENT_BYTES = 16_384;
const FILLER = "filler".padEnd(SEGMENT_BYTES);

/** One broker with an object store, and a client whose warnings are kept. */
export async function startPairCluster() {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-pairs-"));
  const store = join(directory, "store");
  const settings = { "log.cleaner.backoff.ms": 100, "remote.storage.default": false };
  const cluster = await startTestCluster({ archive: store, settings });
  const warnings = [];
  const warn = (_fields, text) => void warnings.push(text);
  const log = cluster.connect({ logger: { ...silentLogger, warn } });
  let topicCount = 0;
  return {
    cluster,
    log,
    store,
    warnings,
    newTopic: async (...configs) => {
      const name = `topic-${++topicCount}`;
      const config = Object.assign({ "segment.bytes": String(SEGMENT_BYTES) }, ...configs);
      await log.admin().createTopic({ name, partitions: 1, config });
      return new PairTopic(log, name);
    },
    stop: async () => {
      await log.close();
      await cluster.stop();
      await rm(directory, { recursive: true });
    },
  };
}

/** A topic with one partition. Its readers leave out the records that only fill segments. */
class PairTopic {
  name;
  #log;
  #producer;

  constructor(log, name) {
    this.name = name;
    this.#log = log;
    this.#producer = log.producer();
  }

  send(record) {
    return this.#producer.send({ topic: this.name, ...record });
  }

  set(config) {
    return this.#log.admin().alterConfig(this.name, { set: config });
  }

  /** Lets every message id leave the deduplication window. */
  endWindow() {
    return this.set({ "message.id.window.ms": "1" });
  }

  /** Commits a record in a transaction, which stays open while `meanwhile` runs. */
  async commit(record, meanwhile?) {
    await using producer = this.#log.producer();
    const write = async (tx) => {
      await tx.send({ topic: this.name, ...record });
      await meanwhile?.();
    };
    await producer.transaction(write, { timeoutMs: 60_000 });
  }

  async abort(record, meanwhile?) {
    const reason = new Error("aborted on purpose");
    const fail = async () => {
      await meanwhile?.();
      throw reason;
    };
    await this.commit(record, fail).catch((error) => {
      if (error !== reason) throw error;
    });
  }

  /** Closes the segment of the records so far, and returns the offset after them. */
  async roll() {
    const { offset } = await this.send({ key: "filler", value: FILLER });
    await this.send({ key: "filler", value: FILLER });
    return offset;
  }

  async archive() {
    const [first = {}] = await this.#log.admin().describeTopicArchive(this.name);
    return first;
  }

  /** Waits for two uploads, so that local retention has run after the first. */
  async upload() {
    for (let round = 0; round < 2; round++) {
      const offset = await this.roll();
      await eventually("an upload", async () => (await this.archive()).endOffset > offset);
    }
  }

  /** Waits until the records so far are in the archive alone. */
  async leaveDisk() {
    const offset = await this.roll();
    await eventually("the records have left the disk", async () => {
      return (await this.archive()).localStartOffset >= offset;
    });
  }

  async values(options = {}) {
    const values = [];
    for await (const record of this.#log.replay({ topic: this.name, ...options })) {
      if (record.text() !== FILLER) values.push(record.text());
    }
    return values;
  }

  async createQueue(settings = {}) {
    await this.#log.admin().createQueue({ name: this.name, from: "earliest", ...settings });
    return this.#log.queue({ name: this.name });
  }

  /** Starts a worker, and returns the growing list of the jobs that it has run. */
  async work() {
    const values = [];
    const handler = (job) => {
      if (job.text() !== FILLER) values.push(job.text());
    };
    await this.#log.queue({ name: this.name }).work({ handler });
    return values;
  }
}
