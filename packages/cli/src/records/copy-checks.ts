import type { Stratalog } from "@stratalog/client";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import type { CliContext } from "../commands/cli-context.ts";

/**
 * Warns once for each topic in which a copied record has a surprising effect. A failed lookup does
 * not fail the command: if the topic cannot be used, the write says so.
 */
export class CopyChecks {
  readonly #client: Stratalog;
  readonly #context: CliContext;
  readonly #checkedForIds = new Set<string>();
  readonly #checkedForKeys = new Set<string>();

  constructor(client: Stratalog, context: CliContext) {
    this.#client = client;
    this.#context = context;
  }

  /**
   * Brokers do not deduplicate by a message id in the headers. Returns a promise only for a topic's
   * first such copy, so that other records need not wait.
   */
  checkId(topic: string, headers: readonly { readonly key: string }[]): Promise<void> | undefined {
    if (!headers.some(({ key }) => key === MESSAGE_ID_HEADER)) return undefined;
    if (this.#checkedForIds.has(topic)) return undefined;
    this.#checkedForIds.add(topic);
    return this.#warnOfIds(topic);
  }

  /** An old record that is sent back becomes the newest one of its key. */
  async checkKey(topic: string, key: Uint8Array | null): Promise<void> {
    if (key === null || this.#checkedForKeys.has(topic)) return;
    this.#checkedForKeys.add(topic);
    const { signal, output } = this.#context;
    const effect = "so a record that is sent back replaces";
    if ((await this.#setting(topic, "cleanup.policy"))?.includes("compact") === true) {
      output.note(`strata: ${topic} is compacted, ${effect} any newer value of its key`);
    }
    const queues = await this.#client
      .admin()
      .listQueues({ topic, signal })
      .catch(() => []);
    for (const { name } of queues.filter(({ unique }) => unique === "key")) {
      output.note(`strata: queue ${name} has unique keys, ${effect} the waiting job of its key`);
    }
  }

  async #warnOfIds(topic: string): Promise<void> {
    if (Number((await this.#setting(topic, "message.id.window.ms")) ?? 0) === 0) return;
    this.#context.output.note(
      `strata: ${topic} has deduplication, but records with the header ${MESSAGE_ID_HEADER} are ` +
        "stored as copies even if their id is known, so readers may get a message id twice",
    );
  }

  async #setting(topic: string, setting: string): Promise<string | undefined> {
    const found = await this.#client
      .admin()
      .describeTopic(topic, { signal: this.#context.signal })
      .catch(() => undefined);
    return found?.config.find(({ name }) => name === setting)?.value;
  }
}
