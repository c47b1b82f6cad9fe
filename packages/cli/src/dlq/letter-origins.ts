import { CodedError, mapConcurrently } from "@stratalog/base";
import { type ConsumedRecord, readDeadLetter, type Stratalog } from "@stratalog/client";
import { type GroupReading, listEveryGroup, RedriveCheck } from "@stratalog/client/internal";
import { permissionsOf } from "../access/permissions-of.ts";
import { turnsIndexOn } from "../stream/key-index-text.ts";

const GROUPS = { concurrency: 16 };
const LIST_TIMEOUT_MS = 10_000;

/** What a redrive does where its copies would reach others than the group that has failed. */
export interface OriginOptions {
  /** Sends the letters anyway. */
  readonly isForAllReaders: boolean;
  /** Counts the letters of topics with a key index as done, without sending them. */
  readonly skipsIndexed: boolean;
  readonly signal: AbortSignal;
}

/** Knows which dead letters may go back to their original topics. */
export class LetterOrigins {
  readonly #client: Stratalog;
  readonly #options: OriginOptions;
  readonly #readers: RedriveCheck;
  readonly #isIndexed = new Map<string, boolean>();

  constructor(client: Stratalog, options: OriginOptions) {
    this.#client = client;
    this.#options = options;
    this.#readers = new RedriveCheck({
      hasKeyIndex: (topic) => this.#hasKeyIndex(topic),
      queuesOn: (topic) => client.admin().listQueues({ topic, signal: options.signal }),
      groups: () => this.#groups(),
    });
  }

  /** Looks up the origins of records, and rejects if one of them must not be sent back. */
  async check(records: readonly ConsumedRecord[]): Promise<void> {
    const { isForAllReaders, skipsIndexed } = this.#options;
    for (const { headers } of records) {
      const letter = readDeadLetter(headers);
      if (letter === undefined) continue;
      if (skipsIndexed && (await this.#hasKeyIndex(letter.topic))) continue;
      if (!isForAllReaders) await this.#readers.demandOnlyReader(letter);
    }
  }

  /** Whether the letters of a topic that was checked are left out. */
  skips(topic: string): boolean {
    return this.#options.skipsIndexed && this.#isIndexed.get(topic) === true;
  }

  async #hasKeyIndex(topic: string): Promise<boolean> {
    const isIndexed = this.#isIndexed.get(topic) ?? (await this.#askForKeyIndex(topic));
    this.#isIndexed.set(topic, isIndexed);
    return isIndexed;
  }

  async #askForKeyIndex(topic: string): Promise<boolean> {
    const { signal } = this.#options;
    try {
      const { config } = await this.#client.admin().describeTopic(topic, { signal });
      return turnsIndexOn(Object.fromEntries(config.map(({ name, value }) => [name, value])));
    } catch (error) {
      // A dry run only counts these letters, and sending them fails with the same error.
      const { code } = CodedError.from(error);
      if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "ACCESS_DENIED") return false;
      throw error;
    }
  }

  async #groups(): Promise<readonly GroupReading[] | undefined> {
    const [admin, { signal }] = [this.#client.admin(), this.#options];
    if (!(await permissionsOf(this.#client, signal)).allows("describeGroup", "*")) return undefined;
    const groups = await mapConcurrently(await this.#groupIds(), GROUPS, (groupId) =>
      admin.describeGroup(groupId, { signal }).catch((error: unknown) => {
        if (CodedError.from(error).code === "GROUP_NOT_FOUND") return undefined;
        throw error;
      }),
    );
    return groups.filter((group) => group !== undefined);
  }

  /** `admin.listGroups` would leave out the groups of a broker that does not answer. */
  async #groupIds(): Promise<readonly string[]> {
    const { signal } = this.#options;
    const limits = { timeoutMs: LIST_TIMEOUT_MS, signal };
    const anyBroker = await this.#client.connection({ signal });
    const { brokers } = await anyBroker.call("MetadataService", "getMetadata", {}, limits);
    return await listEveryGroup(brokers, async (brokerId) => {
      const broker = await this.#client.connection({ brokerId, signal });
      return await broker.call("GroupService", "listGroups", {}, limits);
    });
  }
}
