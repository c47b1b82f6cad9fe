import type { Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import type { ErasingCluster } from "./erasing-cluster.ts";

const NEIGHBOURS = ["bob", "cy"];

/** The events of ann, who will be erased, and of her neighbours in the same batches and segments. */
export class Bank {
  readonly topic: string;
  /** In a batch of ann alone, in one that she shares, and in a shared one for each codec. */
  readonly secrets: { alone: string; shared: string; gzip: string; zstd: string };
  #neighbours: unknown;

  private constructor(topic: string) {
    this.topic = topic;
    const secret = (kind: string): string => `ann's ${kind} secret in ${topic}`;
    const [alone, shared] = [secret("lone"), secret("shared")];
    this.secrets = { alone, shared, gzip: secret("gzip"), zstd: secret("zstd") };
  }

  /** Writes the events, and checks that the search finds each secret in so many places. */
  static async fill(cluster: ErasingCluster, topic: string, placeCount: number): Promise<Bank> {
    const [bank, { log }] = [new Bank(topic), cluster];
    const { alone, shared, gzip, zstd } = bank.secrets;
    await using accounts = log.stream({ topic });
    await accounts.append("bob", ["opened"]);
    await accounts.append("ann", [alone]);
    // Without a repeated part, a codec would leave the text as it is.
    const halves = (text: string): string => `${text.slice(0, 12)} ${text.slice(8)} `.repeat(20);
    const batches = { none: shared, gzip: halves(gzip) + gzip, zstd: halves(zstd) + zstd };
    for (const [compression, event] of Object.entries(batches)) {
      await using producer = log.producer({ compression });
      await producer.sendBatch({
        topic,
        records: [
          { key: "bob", value: JSON.stringify(`bob's ${compression} event in ${topic}`) },
          { key: "ann", value: JSON.stringify(event) },
          { key: "cy", value: JSON.stringify("paid") },
        ],
      });
    }
    await accounts.append("cy", ["closed"]);
    bank.#neighbours = await bank.#readNeighbours(log);
    for (const text of [alone, shared]) await cluster.spread(text, placeCount);
    for (const text of [gzip, zstd]) await cluster.spread(text, placeCount, { isCompressed: true });
    return bank;
  }

  get texts(): readonly string[] {
    return Object.values(this.secrets);
  }

  async erase(log: Stratalog) {
    await using accounts = log.stream({ topic: this.topic });
    return await accounts.delete("ann", { erase: true, expected: "any" });
  }

  /** The neighbours have their events, offsets and revisions, and ann has only her mark. */
  async expectNeighboursOnly(log: Stratalog): Promise<void> {
    expect(await this.#readNeighbours(log)).toEqual(this.#neighbours);
    const ofAnn = [];
    for await (const record of log.replay({ topic: this.topic })) {
      if (record.keyText() === "ann") ofAnn.push(record.value);
    }
    expect(ofAnn).toEqual([null]);
  }

  async #readNeighbours(log: Stratalog) {
    await using accounts = log.stream({ topic: this.topic });
    const read = async (key: string) => {
      const { events, records, revision } = await accounts.read(key);
      expect(events).toHaveLength(4);
      return { events, revision, offsets: records.map(({ offset }) => offset) };
    };
    return await Promise.all(NEIGHBOURS.map(read));
  }
}
