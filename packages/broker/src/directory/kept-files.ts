import { afterPeriod, type Logger, type Timer, type Timers } from "@stratalog/base";
import { type FileSystem, type KeptLog, listKept } from "@stratalog/log-store";

const CHECK_INTERVAL_MS = 2_000;
const NAMES_MAX = 5;

interface KeptFilesOptions {
  readonly brokerId: number;
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Reports the replicas that were set aside because they may have writes that the cluster has lost.
 * It polls only while there are any, to notice that an operator has removed them.
 */
export class KeptFiles {
  readonly #options: KeptFilesOptions;
  #logs: readonly KeptLog[] = [];
  #timer: Timer | undefined;
  #isListing = false;
  #isOutdated = false;
  #isStopped = false;

  constructor(options: KeptFilesOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#logs.length;
  }

  get warnings(): readonly string[] {
    if (this.count === 0) return [];
    const { brokerId, directory } = this.#options;
    return [
      `broker ${brokerId} may have the only copy of acknowledged writes to ${namesOf(this.#logs)}. ` +
        `On its machine, save the records with \`strata log export ${directory} --kept\`. ` +
        `Then delete ${directory}/groups/*.kept to end this warning`,
    ];
  }

  /** Lists the files again, in the background. */
  refresh(): void {
    this.#isOutdated = true;
    if (!this.#isListing && !this.#isStopped) void this.#list();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #list(): Promise<void> {
    const { fileSystem, directory, timers, logger } = this.#options;
    const countBefore = this.count;
    this.#timer?.cancel();
    this.#isListing = true;
    this.#isOutdated = false;
    try {
      this.#logs = await listKept(fileSystem, directory);
    } catch (error) {
      // An operator may be deleting the files right now.
      logger.debug({ error }, "the kept files could not be listed");
      this.#isOutdated = true;
    }
    this.#isListing = false;
    if (this.count > countBefore) for (const warning of this.warnings) logger.warn({}, warning);
    if (this.#isStopped || (this.count === 0 && !this.#isOutdated)) return;
    this.#timer = afterPeriod(timers, CHECK_INTERVAL_MS, () => this.refresh());
  }
}

/** The first few names, with the partitions of clients before the cluster's own logs. */
function namesOf(logs: readonly KeptLog[]): string {
  const rank = ({ descriptor }: KeptLog): number => (descriptor?.kind === "partition" ? 0 : 1);
  const sorted = logs.toSorted((a, b) => rank(a) - rank(b) || a.group - b.group);
  const names = [...new Set(sorted.map(nameOf))];
  const rest = names.length - NAMES_MAX;
  const shown = rest > 0 ? [...names.slice(0, NAMES_MAX), `${rest} more`] : names;
  return new Intl.ListFormat("en-GB").format(shown);
}

function nameOf({ descriptor, group }: KeptLog): string {
  if (descriptor === undefined) return `Raft group ${group}`;
  const { kind, topic, partition } = descriptor;
  return kind === "controller" ? "the metadata" : `${topic}/${partition}`;
}
