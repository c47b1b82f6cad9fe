import { createHash } from "node:crypto";
import { CodedError, mapConcurrently, present, sleep } from "@stratalog/base";
import type { ArchivedTopic } from "@stratalog/broker";
import type { TopicDescription } from "@stratalog/client";
import {
  committedBatches,
  importError,
  type ImportTarget,
  PartitionWriter,
  settingIn,
  SOURCE_SETTING,
} from "@stratalog/kafka-import";
import {
  formerTopicIds,
  idWindowMsOf,
  RESTORE_SOURCE,
  staysWhole,
  type TopicConfigOverrides,
} from "@stratalog/metadata";
import { timeText } from "../cluster/cluster-restore.ts";
import { QueueRestore } from "./queue-restore.ts";
import type { TopicRestorePlan } from "./topic-restore-plan.ts";

/** Each partition has up to four objects in memory. */
const PARTITIONS = { concurrency: 4 };
/** Less than this may wait for the upload interval, because it does not fill an object. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024;
const LOCAL_BYTES = "local.retention.bytes";
/** A setting has room for this many ids. */
const FORMER_IDS_MAX = 6;
const AT = " at ";

type Extent = Parameters<ArchivedTopic["read"]>[2];
type Stage = "creation" | "ids" | "opening";

/** The settings that the topic does not get at its creation. */
const STAGE_OF_SETTING: Readonly<Record<string, Stage>> = {
  // A deduplication window keeps every record that is on the disk there, however old it is.
  "message.id.window.ms": "ids",
  // The queues have their jobs only by then.
  "remove.done": "opening",
  // The operator must be able to delete an unfinished restore.
  "deletion.protection": "opening",
};

/**
 * Fills a new topic from the archive as an import does. The partitions' ends are the only record of
 * progress, and the topic is opened last, so a restore can be repeated or run twice at once.
 */
export class TopicRestore {
  readonly #target: ImportTarget;
  readonly #archived: ArchivedTopic;
  readonly #plan: TopicRestorePlan;
  readonly #queues: QueueRestore;
  readonly #atMs: number;
  /**
   * Restores with the same identity write the same records. After an erasure or a compaction in the
   * archive it differs, because the part that is already copied may have records that are gone now.
   */
  readonly #identity: string;

  constructor(target: ImportTarget, archived: ArchivedTopic, plan: TopicRestorePlan, atMs: number) {
    this.#target = target;
    this.#archived = archived;
    this.#plan = plan;
    this.#queues = new QueueRestore(target, plan);
    this.#atMs = atMs;
    const { clusterId, topic, version } = archived;
    const identity = [clusterId, topic.topicId, version, plan.config, plan.replicationFactor];
    const digest = createHash("sha256").update(JSON.stringify(identity)).digest("hex");
    this.#identity = RESTORE_SOURCE + digest.slice(0, 16);
  }

  /** Throws if the topic can be neither created nor continued. It changes nothing. */
  async check(): Promise<"new" | "begun"> {
    const found = await this.#target.describeTarget(this.#plan.name);
    if (found === undefined) await this.#create({ dryRun: true });
    else this.#checkTopic(found);
    await this.#queues.check();
    return found === undefined ? "new" : "begun";
  }

  /** `onProgress` gets the number of offsets that the topic has so far, and their total. */
  async run(onProgress: (done: number, total: number) => void): Promise<void> {
    const { admin, retrier, call } = this.#target;
    const { name, partitions, config } = this.#plan;
    this.#checkTopic(await this.#create({ dryRun: false }));
    // Kafka's classic groups read their offsets as soon as they see the topic.
    await this.#commitGroups();
    const writers = await this.#startPartitions();
    await this.#queues.create();
    const deleted = partitions.reduce((sum, { startOffset }) => sum + startOffset, 0);
    const total = partitions.reduce((sum, { endOffset }) => sum + endOffset, -deleted);
    const report = (): void =>
      onProgress(
        writers.reduce((sum, { storedOffset }) => sum + storedOffset, -deleted),
        total,
      );
    const copy = (extent: Extent): Promise<unknown> =>
      mapConcurrently(writers, PARTITIONS, (writer) => this.#copy(writer, extent, report));
    if (delaysIdWindow(config)) {
      await copy("before-ids");
      await this.#waitForUploads();
    }
    const usual = shedsOldRecords(config) && { [LOCAL_BYTES]: config[LOCAL_BYTES] ?? "-2" };
    const set = { ...this.#settingsOf("ids"), ...usual };
    if (Object.keys(set).length > 0) {
      await this.#checkAgain();
      await retrier.retry(() => admin.alterConfig(name, { set }, call));
    }
    await copy("all");
    await this.#checkAgain();
    await this.#commitGroups();
    await this.#queues.start();
    await this.#target.open(name, { ...this.#settingsOf("opening"), ...this.#formerIds });
  }

  async #commitGroups(): Promise<void> {
    const { name, groups } = this.#plan;
    const nextStep = `repeat the command. Until then, ${name} accepts no producers`;
    for (const group of groups) await this.#target.commitGroup(group, nextStep);
  }

  get #formerIds(): TopicConfigOverrides {
    const { topicId, config } = this.#archived.topic;
    const ids = [topicId, ...formerTopicIds(config)];
    return { "restored.from": ids.slice(0, FORMER_IDS_MAX).join() };
  }

  async #create({ dryRun }: { readonly dryRun: boolean }): Promise<TopicDescription> {
    const { admin, retrier, call } = this.#target;
    const { name, partitions, replicationFactor } = this.#plan;
    const source = this.#identity + AT + timeText(this.#atMs);
    const shedding = shedsOldRecords(this.#plan.config) && { [LOCAL_BYTES]: "0" };
    const config = { ...this.#settingsOf("creation"), ...shedding, [SOURCE_SETTING]: source };
    const replicas = replicationFactor === undefined ? {} : { replicationFactor };
    const wanted = { name, partitions: partitions.length, ...replicas, config, dryRun };
    try {
      return await retrier.retry(() => admin.createTopic(wanted, call));
    } catch (error) {
      const { code, message } = CodedError.from(error);
      if (code === "TOPIC_ALREADY_EXISTS") return await this.#describe();
      if (code !== "INVALID_REPLICATION_FACTOR") throw error;
      throw importError(code, `${message}. Choose fewer replicas with --replication-factor`);
    }
  }

  /** Moves each partition to its first offset, and returns their writers. */
  async #startPartitions(): Promise<readonly PartitionWriter[]> {
    const { name, partitions } = this.#plan;
    const numbers = partitions.map(({ partition }) => partition);
    const starts = await this.#target.targetOffsets(name, numbers, "earliest");
    const ends = await this.#target.targetOffsets(name, numbers, "latest");
    return await mapConcurrently(partitions, PARTITIONS, async ({ partition, startOffset }) => {
      const writer = new PartitionWriter(this.#target, {
        topic: name,
        partition,
        targetStartOffset: present(starts[partition], "the partition's start"),
        targetEndOffset: present(ends[partition], "the partition's end"),
        checkTopic: (found) => this.#checkTopic(found),
      });
      await writer.store({ batches: [], nextOffset: startOffset });
      await writer.trim(startOffset);
      return writer;
    });
  }

  async #copy(writer: PartitionWriter, extent: Extent, report: () => void): Promise<void> {
    const { topic, partition, storedOffset: fromOffset } = writer;
    const { endOffset } = present(this.#plan.partitions[partition], "the partition's range");
    // The archive has no aborted records.
    const read = { label: `${topic}/${partition}`, fromOffset, aborted: [] };
    await this.#checkAgain();
    try {
      for await (const records of this.#archived.read(partition, fromOffset, extent)) {
        await writer.store(committedBatches({ ...read, records }));
        report();
      }
      if (extent === "all") await writer.store({ batches: [], nextOffset: endOffset });
    } catch (error) {
      const { code, message } = CodedError.from(error);
      // Brokers refuse the batches once another run has opened the topic.
      if (code === "INVALID_REQUEST") await this.#checkAgain();
      if (code !== "STORAGE_DAMAGED") throw error;
      const advice = "Put the object back and repeat the command, or add --allow-gaps";
      throw importError(code, `${message}. ${advice}`, error);
    }
  }

  /** Only uploaded records can leave the disk. Uploads that have stopped are not waited for. */
  async #waitForUploads(): Promise<void> {
    const { admin, retrier, call, time } = this.#target;
    for (;;) {
      const all = await retrier.retry(() => admin.describeTopicArchive(this.#plan.name, call));
      const running = all.filter(({ trouble, isPaused }) => trouble === undefined && !isPaused);
      if (running.every(({ pendingBytes }) => pendingBytes <= PENDING_BYTES_MAX)) return;
      await sleep(time.timers, 1_000, call.signal);
    }
  }

  #settingsOf(stage: Stage): TopicConfigOverrides {
    const all = Object.entries(this.#plan.config);
    return Object.fromEntries(
      all.filter(([name]) => (STAGE_OF_SETTING[name] ?? "creation") === stage),
    );
  }

  #describe(): Promise<TopicDescription> {
    const { admin, retrier, call } = this.#target;
    return retrier.retry(() => admin.describeTopic(this.#plan.name, call));
  }

  async #checkAgain(): Promise<void> {
    this.#checkTopic(await this.#describe());
  }

  #checkTopic(found: TopicDescription): void {
    const [identity, time] = settingIn(found, SOURCE_SETTING).split(AT);
    if (identity === this.#identity) return;
    let problem = "is being imported. Choose another name with --as";
    if (identity === "") {
      problem =
        "exists. If a restore created it, that restore has finished. Otherwise choose another name with --as";
    } else if (time !== undefined) {
      problem =
        "is an unfinished restore with other options, or the archive has changed since. Repeat " +
        `that command with --at ${time}, or delete the topic and begin again`;
    }
    throw importError("TOPIC_ALREADY_EXISTS", `topic ${found.name} ${problem}`);
  }
}

/** Whether the records before the last deduplication window are copied first, to leave the disk. */
function delaysIdWindow(config: TopicConfigOverrides): boolean {
  return idWindowMsOf(config) > 0 && !staysWhole(config);
}

/** `local.retention.ms` counts from the copy, so old records need a size limit to leave in time. */
function shedsOldRecords(config: TopicConfigOverrides): boolean {
  return delaysIdWindow(config) && Number(config["local.retention.ms"] ?? -1) >= 0;
}
