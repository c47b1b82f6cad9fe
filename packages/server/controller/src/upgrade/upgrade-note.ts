import {
  CodedError,
  decodeJson,
  encodeJson,
  type KeyValueStore,
  type Shaped,
  shape,
} from "@stratalog/base";

/**
 * An operator's decision to hold back the automatic rise to a feature level, or to allow it again.
 * The latest decision counts.
 */
export const holdShape = shape.object({
  level: shape.integer(1),
  isHeld: shape.flag,
  /** Milliseconds since 1970, and later than any decision before. */
  decidedMs: shape.integer(0),
});
export type Hold = Shaped<typeof holdShape>;

const noteShape = shape.object({
  /** Since when this voter knows that every broker supports a level. */
  ready: shape.optional(shape.object({ level: shape.integer(1), sinceMs: shape.integer(0) })),
  hold: shape.optional(holdShape),
});
type Content = Shaped<typeof noteShape>;

const KEY = "upgrade/note";

/**
 * What a controller voter remembers of an upgrade. It is no part of the cluster's metadata, because
 * a voter that runs the previous release would drop it from the metadata.
 */
export class UpgradeNote {
  readonly #store: KeyValueStore;
  #content: Content;

  private constructor(store: KeyValueStore, content: Content) {
    this.#store = store;
    this.#content = content;
  }

  /** Rejects with STORAGE_DAMAGED. */
  static async open(store: KeyValueStore): Promise<UpgradeNote> {
    const bytes = await store.get(KEY);
    if (bytes === undefined) return new UpgradeNote(store, {});
    const decoded = decodeJson(bytes, noteShape);
    if (decoded.ok) return new UpgradeNote(store, decoded.value);
    throw new CodedError("STORAGE_DAMAGED", `the note of the upgrade: ${decoded.reason}`);
  }

  get hold(): Hold | undefined {
    return this.#content.hold;
  }

  /** The level that every broker was last known to support. */
  get readyLevel(): number | undefined {
    return this.#content.ready?.level;
  }

  /** Since when every broker is known to support a level, in milliseconds since 1970. */
  readySinceMs(level: number): number | undefined {
    const { ready } = this.#content;
    return ready?.level === level ? ready.sinceMs : undefined;
  }

  /** Stores since when all brokers support a level, or clears that. Resolves when it is durable. */
  setReady(ready: Content["ready"]): Promise<void> {
    const { hold } = this.#content;
    return this.#write({ ...(ready && { ready }), ...(hold && { hold }) });
  }

  /** Keeps the later one of two decisions, durably before it resolves. */
  async adoptHold(hold: Hold): Promise<void> {
    if (hold.decidedMs <= (this.hold?.decidedMs ?? -1)) return;
    await this.#write({ ...this.#content, hold });
  }

  #write(content: Content): Promise<void> {
    this.#content = content;
    return this.#store.write([{ type: "put", key: KEY, value: encodeJson(content) }], {
      sync: true,
    });
  }
}
