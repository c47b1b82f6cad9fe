import { CodedError, mapConcurrently } from "@stratalog/base";
import { readDeadLetter, type Stratalog } from "@stratalog/client";
import {
  type GroupReading,
  type LetterRecord,
  listEveryGroup,
  RedriveCheck,
} from "@stratalog/client/internal";
import { isCompacted } from "@stratalog/metadata";
import { permissionsOf } from "../access/permissions-of.ts";
import { unlessDenied } from "../access/unless-denied.ts";
import { turnsIndexOn } from "../stream/key-index-text.ts";
import { type EntityLetter, refuseOutdatedLetters } from "./outdated-letters.ts";

const GROUPS = { concurrency: 16 };
const LIST_TIMEOUT_MS = 10_000;

/** What a redrive does where its copies would reach others than the group that has failed. */
export interface OriginOptions {
  /** Sends the letters anyway. */
  readonly isForAllReaders: boolean;
  /** Counts the letters of topics with a key index as done, without sending them. */
  readonly skipsIndexed: boolean;
  /** Rejects unless the user accepts that letters replace newer records. */
  readonly confirm: (losses: readonly string[]) => Promise<void>;
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

type Settings = Readonly<Record<string, string>>;

/** Knows which dead letters may go back to their original topics. */
export class LetterOrigins {
  readonly #client: Stratalog;
  readonly #options: OriginOptions;
  readonly #readers: RedriveCheck;
  readonly #settings = new Map<string, Settings>();
  readonly #confirmed = new Set<string>();
  readonly #noted = new Set<string>();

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
  async check(records: readonly LetterRecord[]): Promise<void> {
    const { isForAllReaders, skipsIndexed, signal } = this.#options;
    const ofEntities: EntityLetter[] = [];
    for (const { headers, key, value } of records) {
      const letter = readDeadLetter(headers);
      if (letter === undefined) continue;
      if (skipsIndexed && (await this.#hasKeyIndex(letter.topic))) continue;
      if (!isForAllReaders) await this.#readers.demandOnlyReader(letter);
      else await this.#noteRepeats(letter.topic);
      if (key === null) continue;
      await this.#confirmReplacing(letter.topic);
      if (await this.#hasKeyIndex(letter.topic))
        ofEntities.push({ topic: letter.topic, offset: letter.offset, key, value });
    }
    await refuseOutdatedLetters(this.#client, ofEntities, signal);
  }

  /** Whether the letters of a topic that was checked are left out. */
  skips(topic: string): boolean {
    return this.#options.skipsIndexed && turnsIndexOn(this.#settings.get(topic));
  }

  async #noteRepeats(topic: string): Promise<void> {
    if (this.#noted.has(topic) || !(await this.#hasKeyIndex(topic))) return;
    this.#noted.add(topic);
    this.#options.note(
      `strata: ${topic} has a key index and takes no transactions, so its dead letters go back at ` +
        "least once: a crash of this command or of a broker can repeat up to 1,000",
    );
  }

  /** An old record that is sent back becomes the newest one of its key. */
  async #confirmReplacing(topic: string): Promise<void> {
    if (this.#confirmed.has(topic)) return;
    const { confirm, signal } = this.#options;
    const effect = "so a record that is sent back replaces";
    const queues = await unlessDenied(this.#client.admin().listQueues({ topic, signal }));
    const losses = (queues ?? [])
      .filter(({ unique }) => unique === "key")
      .map(({ name }) => `queue ${name} has unique keys, ${effect} the waiting job of its key`);
    if (isCompacted(await this.#settingsOf(topic)))
      losses.push(`${topic} is compacted, ${effect} any newer value of its key`);
    await confirm(losses);
    this.#confirmed.add(topic);
  }

  async #hasKeyIndex(topic: string): Promise<boolean> {
    return turnsIndexOn(await this.#settingsOf(topic));
  }

  async #settingsOf(topic: string): Promise<Settings> {
    const settings = this.#settings.get(topic) ?? (await this.#askForSettings(topic));
    this.#settings.set(topic, settings);
    return settings;
  }

  async #askForSettings(topic: string): Promise<Settings> {
    const { signal } = this.#options;
    try {
      const { config } = await this.#client.admin().describeTopic(topic, { signal });
      return Object.fromEntries(config.map(({ name, value }) => [name, value]));
    } catch (error) {
      // A dry run only counts these letters, and sending them fails with the same error.
      const { code } = CodedError.from(error);
      if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "ACCESS_DENIED") return {};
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
