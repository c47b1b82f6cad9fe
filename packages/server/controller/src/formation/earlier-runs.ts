import { CodedError, decodeJson, encodeJson, type KeyValueStore, shape } from "@stratalog/base";
import { type DirectoryRun, HELLO_RUNS_MAX } from "@stratalog/raft-host";

const KEY = "directory/runs";

/** A `DirectoryRun` as it is stored and sent. */
export const runShape = shape.object({ incarnation: shape.text, lastBatch: shape.integer(1) });
const storedShape = shape.object({
  ended: shape.list(runShape),
  /** The run whose end only the next start can see. */
  open: shape.optional(shape.text),
});

/**
 * How far a data directory came in its last runs. The number of its newest batch would not do:
 * each start adds batches, so an older copy would look current after a few refused starts.
 */
export class EarlierRuns {
  /** Oldest first. */
  readonly list: readonly DirectoryRun[];
  readonly #store: KeyValueStore;

  private constructor(store: KeyValueStore, list: readonly DirectoryRun[]) {
    this.#store = store;
    this.list = list;
  }

  /** Ends the last run at the batch that recovery found. Rejects with STORAGE_DAMAGED. */
  static async open(store: KeyValueStore, lastBatch: number): Promise<EarlierRuns> {
    const bytes = await store.get(KEY);
    if (bytes === undefined) return new EarlierRuns(store, []);
    const decoded = decodeJson(bytes, storedShape);
    if (!decoded.ok) throw new CodedError("STORAGE_DAMAGED", `the last runs: ${decoded.reason}`);
    const { ended, open: incarnation } = decoded.value;
    if (incarnation === undefined) return new EarlierRuns(store, ended);
    const runs = new EarlierRuns(
      store,
      [...ended, { incarnation, lastBatch }].slice(-HELLO_RUNS_MAX),
    );
    await runs.#write(undefined);
    return runs;
  }

  /** Adds this run, durably. A run that no peer admits is left out, and displaces no other. */
  begin(incarnation: string): Promise<void> {
    return this.#write(incarnation);
  }

  #write(open: string | undefined): Promise<void> {
    const value = encodeJson({ ended: this.list, open });
    return this.#store.write([{ type: "put", key: KEY, value }], { sync: true });
  }
}
