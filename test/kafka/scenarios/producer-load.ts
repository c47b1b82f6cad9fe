import { ClientProcess } from "./client-process.ts";
import type { SentRecord, StoredRecord } from "./records.ts";

/** Different keys in a load. */
export const KEY_COUNT = 20;
/** Records on their way at one time. */
const WINDOW = 200;

/** A client's producer that is given records without a pause, and what it said was stored. */
export class ProducerLoad {
  readonly #program: ClientProcess;
  readonly #filling: Promise<void>;
  #isRunning = true;
  #sentCount = 0;

  constructor(command: readonly string[], bootstrap: string, topic: string) {
    this.#program = new ClientProcess(command, "produce", bootstrap, topic, "none");
    this.#filling = this.#fill();
  }

  /** Waits until so many more records are acknowledged. */
  async more(count: number): Promise<void> {
    const target = this.#program.lines.length + count;
    await this.#program.until(
      `${target} acknowledged records`,
      () => this.#program.lines.length >= target,
    );
  }

  /** Sends nothing more and waits for what is on its way; gives what was acknowledged. */
  async stop(): Promise<readonly SentRecord[]> {
    this.#isRunning = false;
    await this.#filling;
    await this.#program.finish();
    return this.#program.lines.map((line) => JSON.parse(line) as SentRecord);
  }

  /** Ends the load of a test that has failed, which would slow down the tests after it. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false;
    await this.#program.kill();
  }

  async #fill(): Promise<void> {
    while (this.#isRunning) {
      const lines: string[] = [];
      while (this.#sentCount < this.#program.lines.length + WINDOW) {
        lines.push(JSON.stringify(numberedRecord(this.#sentCount++)));
      }
      if (lines.length > 0) this.#program.write(lines);
      const acknowledgedCount = this.#program.lines.length;
      await this.#program.until(
        "another acknowledged record",
        () => this.#program.lines.length > acknowledgedCount || !this.#isRunning,
      );
    }
  }
}

/** The value is the record's number, so that the records of a key have rising values. */
function numberedRecord(number: number): SentRecord {
  return {
    key: `key-${number % KEY_COUNT}`,
    value: String(number),
    headers: {},
    timestamp: Date.now(),
  };
}

/** What is wrong with the records that a load left in its topic; nothing when all is well. */
export function faultsOf(
  acknowledged: readonly SentRecord[],
  stored: readonly StoredRecord[],
): readonly string[] {
  const values = new Set(stored.map(({ value }) => value));
  const lost = acknowledged.filter(({ value }) => !values.has(value));
  const faults = lost.map(({ value }) => `${value} was acknowledged and is not there`);
  const lastOfKey = new Map<string | null, number>();
  for (const { partition, offset, key, value } of stored) {
    const last = lastOfKey.get(key) ?? -1;
    const number = Number(value);
    if (number <= last) faults.push(`${value} is at ${partition}/${offset}, after ${last}`);
    lastOfKey.set(key, Math.max(last, number));
  }
  return faults;
}
