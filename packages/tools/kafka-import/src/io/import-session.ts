import { CodedError } from "@stratalog/base";
import type { PartitionTail } from "../core/empty-end.ts";
import { importError } from "../core/import-error.ts";
import type { PlanInputs } from "../core/import-plan.ts";
import { checkSelection, chosenTopics, type ImportSelection } from "../core/selection.ts";
import {
  labelOf,
  type SourceQueue,
  type SourceRange,
  type SourceSetting,
  type SourceTopic,
  type SourceView,
} from "../core/source-info.ts";
import { settingIn } from "../core/topic-state.ts";
import { sourceAcls } from "../kafka/source-acls.ts";
import { SourceCluster, type SourceOptions } from "../kafka/source-cluster.ts";
import { type SourceGroups, sourceGroups } from "../kafka/source-groups.ts";
import { sourceQueues } from "../kafka/source-queues.ts";
import { ignoreRefusal, sourceRanges, sourceSettings } from "../kafka/source-topics.ts";
import { ImportTarget, type TargetOptions } from "./import-target.ts";
import type { RetryPacer } from "./retrier.ts";

/**
 * The progress of copying or of verification ("proof"). Offsets count from this command's start.
 */
export interface ImportProgress {
  readonly phase: "copy" | "proof";
  readonly doneOffsets: number;
  readonly totalOffsets: number;
  readonly sizeBytes: number;
}

/** What every step of an import takes. */
export interface ImportOptions extends ImportSelection, TargetOptions {
  readonly source: SourceOptions;
  /** The replication factor of new topics. Default: the target cluster's. */
  readonly replicationFactor?: number | undefined;
  /** Ends of compacted partitions that become offset gaps if the source sends nothing for them. */
  readonly emptyEnds?: readonly PartitionTail[];
  /** Goes on although the source may hide groups from its user. */
  readonly allowsHiddenGroups?: boolean | undefined;
  readonly onProgress?: (progress: ImportProgress) => void;
  /** How often topics, partitions and leaders of the source are looked up. Default 5,000. */
  readonly roundMs?: number;
}

/** Access to the source and the target during one step. Its requests retry temporary failures. */
export class ImportSession extends ImportTarget {
  readonly options: ImportOptions;
  readonly source: SourceCluster;
  readonly targetClusterId: string;
  /** Counts the time without progress across the rounds of reading. */
  readonly paceRounds: RetryPacer;
  #view: SourceView;

  private constructor(
    options: ImportOptions,
    source: SourceCluster,
    view: SourceView,
    targetClusterId: string,
  ) {
    super(options);
    this.options = options;
    this.source = source;
    this.targetClusterId = targetClusterId;
    this.paceRounds = this.retrier.pacer();
    this.#view = view;
  }

  /**
   * Runs a step. The first request is not retried, because its failure usually means a wrong
   * option.
   */
  static async run<T>(
    options: ImportOptions,
    step: (session: ImportSession) => Promise<T>,
  ): Promise<T> {
    const { signal } = options;
    signal.throwIfAborted();
    const source = new SourceCluster(options.source);
    const close = (): void => source.close();
    signal.addEventListener("abort", close);
    try {
      const view = await source.view().catch((error: unknown) => {
        throw withAdvice(CodedError.from(error), options.source);
      });
      checkSelection(view, options);
      const { clusterId } = await options.client.admin().describeCluster({ signal });
      if (clusterId === view.clusterId) {
        throw importError("INVALID_CONFIG", "the source and the target are the same cluster");
      }
      const session = new ImportSession(options, source, view, clusterId);
      await session.#checkEmptyEnds();
      return await step(session);
    } finally {
      signal.removeEventListener("abort", close);
      close();
    }
  }

  /** The source's metadata as it was last read. */
  get view(): SourceView {
    return this.#view;
  }

  get chosen(): readonly SourceTopic[] {
    return chosenTopics(this.#view, this.options);
  }

  /** Reloads the source's metadata, without retries. */
  async refresh(): Promise<SourceView> {
    this.#view = await this.source.view();
    return this.#view;
  }

  /** Sends a request to the source, and retries it with fresh metadata after a failure. */
  askSource<T>(query: (view: SourceView) => Promise<T>): Promise<T> {
    let attemptCount = 0;
    return this.retrier.retry(async () =>
      query(attemptCount++ === 0 ? this.#view : await this.refresh()),
    );
  }

  /** Looks a topic up in the newest metadata. Throws if it was deleted or recreated. */
  current({ name, topicId }: Pick<SourceTopic, "name" | "topicId">): SourceTopic {
    const topic = this.#view.topics.get(name);
    if (topic === undefined || topic.partitions.length === 0) {
      throw importError("UNKNOWN_TOPIC_OR_PARTITION", `the source no longer has topic ${name}`);
    }
    if (topic.topicId === topicId) return topic;
    const message = `the source has recreated topic ${name}: delete it here, and import it again`;
    throw importError("TOPIC_ALREADY_EXISTS", message);
  }

  /** The offsets of all partitions of topics, by the partitions' labels. */
  rangesOf(topics: readonly SourceTopic[]): Promise<ReadonlyMap<string, SourceRange>> {
    const partitions = () => topics.flatMap((topic) => this.current(topic).partitions);
    return this.askSource(() => sourceRanges(this.source, partitions()));
  }

  settingsOf(topic: SourceTopic): Promise<readonly SourceSetting[]> {
    return this.askSource(() => sourceSettings(this.source, this.current(topic)));
  }

  /** Whether the source compacts a topic. */
  async isCompacted(topic: SourceTopic): Promise<boolean> {
    const config = await this.settingsOf(topic);
    return settingIn({ config }, "cleanup.policy").includes("compact");
  }

  groupsOf(topics: readonly SourceTopic[]): Promise<SourceGroups> {
    const names = new Set(topics.map(({ name }) => name));
    const wanted = { topics: names, excluded: this.options.excludedGroups };
    return this.askSource((view) => sourceGroups(this.source, view, wanted));
  }

  /** Excluded queues are listed too, because their topics are copied all the same. */
  async queuesOf(topics: readonly SourceTopic[]): Promise<readonly SourceQueue[]> {
    const names = new Set(topics.map(({ name }) => name));
    const ranges = await this.rangesOf(topics);
    const wanted = { topics: names, ranges, excluded: this.options.excludedGroups };
    return await this.askSource((view) => sourceQueues(this.source, view, wanted));
  }

  /** Lists the source's ACLs. Resolves to undefined if the source's user may not do that. */
  acls(): Promise<PlanInputs["acls"]> {
    const asking = this.askSource(({ brokerIds: [brokerId = -1] }) =>
      sourceAcls(this.source, brokerId),
    );
    return asking.catch(ignoreRefusal);
  }

  async #checkEmptyEnds(): Promise<void> {
    for (const end of this.options.emptyEnds ?? []) {
      const topic = this.chosen.find(({ name }) => name === end.topic);
      const named = `--empty-end names ${labelOf(end)}`;
      if (topic?.partitions[end.partition] === undefined) {
        throw importError("INVALID_CONFIG", `${named}, which is not a partition of this import`);
      }
      if (await this.isCompacted(topic)) continue;
      const risk = "so skipping its offsets could lose records";
      throw importError("INVALID_CONFIG", `${named}, which is not compacted, ${risk}`);
    }
  }
}

/**
 * Adds a hint, because Kafka closes the connection silently when the security settings are wrong.
 */
function withAdvice(error: CodedError, { tls, logIn }: SourceOptions): CodedError {
  if (!error.retriable || /ECONNREFUSED|ENOTFOUND|EAI_AGAIN/.test(error.message)) return error;
  const hints = [
    tls === undefined ? "TLS (--from-tls)" : "no TLS, or a certificate (--from-tls-cert)",
    ...(logIn === undefined ? ["authentication (--from-user)"] : []),
  ];
  return importError(error.code, `${error.message}; it may need ${hints.join(", or ")}`, error);
}
