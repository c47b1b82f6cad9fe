import { CodedError, type Random } from "@stratalog/base";
import type { MemoryFileSystem } from "@stratalog/log-store/testing";
import { KnownMessageIds } from "../io/index-errors.ts";
import { IndexHarness, type TestEvent } from "./index-harness.ts";

const KEYS = ["a", "b", "c", "d", "e"];
const OPTIONS = { settings: { idWindowMs: 3_600_000 }, tableRows: 16 };

/** Random records with keys, tombstones and message ids, and what an index must say about them. */
export class IndexWorkload {
  readonly index: IndexHarness;
  readonly #random: Random;
  /** By offset. */
  readonly #events: TestEvent[] = [];

  private constructor(index: IndexHarness, random: Random) {
    this.index = index;
    this.#random = random;
  }

  static async open(random: Random): Promise<IndexWorkload> {
    return new IndexWorkload(await IndexHarness.open(OPTIONS), random);
  }

  /** Appends a batch. */
  async step(): Promise<void> {
    const random = this.#random;
    const events = Array.from({ length: 1 + random.below(6) }, (_, at) => ({
      key: KEYS[random.below(KEYS.length)] as string,
      value: random.below(8) === 0 ? null : "event",
      ...((at === 0 || random.below(4) === 0) && { id: `id-${this.#events.length + at}` }),
    }));
    await this.index.append(events);
    this.#events.push(...events);
  }

  /** Opens the index on other files. It may be not ready once, while it makes a run again. */
  async check(fileSystem: MemoryFileSystem): Promise<{ wrong?: string; isRemade: boolean }> {
    const { log, time } = this.index.partition;
    const index = await IndexHarness.open({ ...OPTIONS, log, time, fileSystem });
    for (let isRemade = false; ; isRemade = true) {
      try {
        const wrong = await this.#firstWrong(index);
        return { ...(wrong !== undefined && { wrong }), isRemade };
      } catch (error) {
        const isWaiting = CodedError.is(error) && error.code === "INDEX_NOT_READY";
        if (isRemade || !isWaiting) return { wrong: String(error), isRemade };
      }
      index.keys.maintain();
      await index.settle();
    }
  }

  async #firstWrong(index: IndexHarness): Promise<string | undefined> {
    const events = this.#events;
    for (const key of KEYS) {
      const wanted = [...events.keys()].filter((offset) => events[offset]?.key === key);
      const head = events[wanted.at(-1) ?? -1]?.value ? wanted.at(-1) : "none";
      const { offsets, revision } = await index.read(key);
      const [found, right] = [`${offsets.join()} at ${revision}`, `${wanted.join()} at ${head}`];
      if (found !== right) return `${key} has ${found}, not ${right}`;
    }
    const offsets = [...events.keys()].filter((offset) => events[offset]?.id !== undefined);
    const again = events.filter(({ id }) => id !== undefined);
    const answer = await index.append(again, { checksIds: true });
    if (typeof answer === "number") return "no id is known";
    if (!(answer instanceof KnownMessageIds)) throw CodedError.from(answer);
    const known = [...answer.offsets.values()].join();
    return known === offsets.join() ? undefined : `the ids are at ${known}, not ${offsets.join()}`;
  }
}
