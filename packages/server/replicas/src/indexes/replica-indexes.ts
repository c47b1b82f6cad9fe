import { join } from "node:path";
import {
  CodedError,
  type GroupNumber,
  type Logger,
  type Semaphore,
  type TopicId,
} from "@stratalog/base";
import {
  ReadScheduler,
  RevisionLists,
  RunBlockCache,
  INDEX_LIMITS,
  type IndexOptions,
  IndexPart,
  type IndexSettings,
  type MisplacedKey,
  shownKey,
} from "@stratalog/key-index";
import { createLookupSemaphore, type FileSystem } from "@stratalog/log-store";
import {
  erasesInWindow,
  idWindowMsOf,
  keyIndexState,
  type MisplacedKeyImage,
  type TopicImage,
} from "@stratalog/metadata";
import type { PartContext, PartDefinition } from "@stratalog/partition";
import type { Controller } from "@stratalog/services";

const SUBMIT_TIMEOUT_MS = 5_000;

export interface ReplicaIndexesOptions
  extends Pick<
    IndexOptions,
    "fileSystem" | "makeRun" | "findRevisions" | "limits" | "timers" | "random" | "inflate"
  > {
  readonly dataDirectory: string;
  /** Postings in the tables of all indexes, 32 bytes each, above which tables are written early. */
  readonly rowsMax: number;
  readonly controller: Pick<Controller, "submit">;
  readonly logger: Logger;
}

interface BuildReport {
  readonly topicId: TopicId;
  readonly build: number;
  readonly partitions: number[];
  misplaced?: MisplacedKeyImage;
}

/** What the key indexes of one broker share: memory, disk reads, and reports to the controller. */
export class ReplicaIndexes {
  readonly #options: ReplicaIndexesOptions;
  readonly #lookupSemaphore: Semaphore;
  readonly #blockCache: RunBlockCache;
  readonly #readScheduler: ReadScheduler;
  readonly #revisionLists = new RevisionLists();
  /** The rows that each open index had at its last maintenance. */
  readonly #rowCounts = new Map<IndexPart, number>();
  #rowCount = 0;
  readonly #reports = new Map<string, BuildReport>();
  #isReporting = false;

  constructor(options: ReplicaIndexesOptions) {
    this.#options = options;
    this.#lookupSemaphore = createLookupSemaphore(options.fileSystem);
    this.#readScheduler = new ReadScheduler(options.timers);
    this.#blockCache = new RunBlockCache(options.limits?.cacheBytes ?? INDEX_LIMITS.cacheBytes);
  }

  /** The indexes that are open. */
  get open(): Iterable<IndexPart> {
    return this.#rowCounts.keys();
  }

  /** The key index of a replica. `topic` returns the topic's current metadata. */
  definePart(group: GroupNumber, topic: () => TopicImage): PartDefinition<IndexPart> {
    const { fileSystem, makeRun, limits, timers, random, inflate, dataDirectory } = this.#options;
    const directory = indexDirectory(dataDirectory, group);
    const options = { fileSystem, makeRun, limits, timers, random, inflate, directory };
    const isShortOfMemory = (): boolean => this.#rowCount > this.#options.rowsMax;
    const create = (context: PartContext): IndexPart => {
      const part: IndexPart = new IndexPart(context, {
        ...options,
        lookupSemaphore: this.#lookupSemaphore,
        blockCache: this.#blockCache,
        readScheduler: this.#readScheduler,
        findRevisions: this.#options.findRevisions,
        revisionLists: this.#revisionLists,
        isShortOfMemory,
        onMaintained: () => this.#onMaintained(part, topic(), context.state.partition),
        onClosing: () => this.#count(part, undefined),
      });
      return part;
    };
    return { create, settings: () => indexSettingsOf(topic()) };
  }

  /** A report that was lost is made again every second, until the metadata shows it. */
  #onMaintained(part: IndexPart, topic: TopicImage, partition: number): void {
    this.#count(part, part.status?.rowCount);
    const outcome = part.buildOutcome;
    if (outcome !== undefined) this.#report(topic, partition, outcome);
  }

  #count(part: IndexPart, rowCount: number | undefined): void {
    this.#rowCount += (rowCount ?? 0) - (this.#rowCounts.get(part) ?? 0);
    if (rowCount === undefined) this.#rowCounts.delete(part);
    else this.#rowCounts.set(part, rowCount);
  }

  #report(topic: TopicImage, partition: number, outcome: "complete" | MisplacedKey): void {
    const { topicId, keyIndexBuild } = topic;
    if (this.#isReporting || keyIndexBuild?.waitingFor.includes(partition) !== true) return;
    // All replicas are maintained in one turn, so they share a report.
    if (this.#reports.size === 0) this.#options.timers.endOfTurn(() => void this.#submit());
    const build = keyIndexBuild.number;
    const report = this.#reports.getOrInsert(topicId, { topicId, build, partitions: [] });
    if (outcome === "complete") report.partitions.push(partition);
    else report.misplaced ??= { ...outcome, key: shownKey(outcome.key), partition };
  }

  async #submit(): Promise<void> {
    const { controller, logger } = this.#options;
    const reports = [...this.#reports.values()];
    this.#reports.clear();
    this.#isReporting = true;
    const submit = async (report: BuildReport): Promise<void> => {
      try {
        const command = { type: "report-key-index", ...report } as const;
        await controller.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS });
      } catch (error) {
        const fields = { topicId: report.topicId, reason: CodedError.from(error).message };
        logger.debug(fields, "the controller has not heard of a key index yet");
      }
    };
    await Promise.all(reports.map(submit));
    this.#isReporting = false;
  }
}

/** What a topic asks of the indexes of its partitions. */
function indexSettingsOf(topic: TopicImage): IndexSettings {
  const keys = ({ off: "off", failed: "off", building: "building", ready: "on" } as const)[
    keyIndexState(topic)
  ];
  return {
    keys,
    build: topic.keyIndexBuild?.number ?? 0,
    partitionCount: topic.partitions.length,
    idWindowMs: idWindowMsOf(topic.config),
    erasesInWindow: erasesInWindow(topic.config),
  };
}

/** Removes the index of a replica that does not run. */
export async function forgetIndex(
  fileSystem: FileSystem,
  dataDirectory: string,
  group: GroupNumber,
): Promise<void> {
  const directory = indexDirectory(dataDirectory, group);
  if (await fileSystem.exists(directory)) await fileSystem.removeDirectory(directory);
}

function indexDirectory(dataDirectory: string, group: GroupNumber): string {
  return join(dataDirectory, "indexes", String(group));
}
