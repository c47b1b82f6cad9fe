import { decodeJson, encodeJson, type KeyValueStore, type Logger, shape } from "@stratalog/base";
import type { RepairedRangeView, ScrubPassView } from "@stratalog/services";

const KEY = "scrub";

/** An index in the log of a group. */
export interface LogPlace {
  readonly group: number;
  readonly index: number;
}

/** What the scrub keeps across restarts. */
export interface ScrubState {
  readonly passCount: number;
  /** The wall clock at the end of the last complete pass, or else at the start of the first. */
  readonly sinceMs?: number | undefined;
  readonly lastPass?: ScrubPassView | undefined;
  /** The running pass, which has verified everything before `next`. */
  readonly running?: { readonly pass: ScrubPassView; readonly next: LogPlace } | undefined;
  readonly repaired: readonly RepairedRangeView[];
}

const count = shape.integer(0);
const wallMs = shape.integer(Number.MIN_SAFE_INTEGER);
const placeShape = shape.object({ group: count, index: count });
const passShape = shape.object({
  startedAtMs: wallMs,
  endedAtMs: shape.optional(wallMs),
  verifiedBytes: count,
  totalBytes: count,
  repairedRangeCount: count,
  rebuiltIndexCount: count,
  unverifiedReplicaCount: count,
});
const stateShape = shape.object({
  passCount: count,
  sinceMs: shape.optional(wallMs),
  lastPass: shape.optional(passShape),
  running: shape.optional(shape.object({ pass: passShape, next: placeShape })),
  repaired: shape.list(
    shape.object({
      topic: shape.text,
      partition: count,
      fromOffset: count,
      toOffset: count,
      source: shape.text,
      atMs: wallMs,
    }),
  ),
});

/** The scrub's state in the broker's key-value store. Losing it costs only an early pass. */
export class StoredScrub {
  state: ScrubState = { passCount: 0, repaired: [] };
  readonly #store: KeyValueStore;
  readonly #logger: Logger;
  #saved = this.state;
  #saving: Promise<void> | undefined;

  constructor(store: KeyValueStore, logger: Logger) {
    this.#store = store;
    this.#logger = logger;
  }

  async load(): Promise<void> {
    const bytes = await this.#store.get(KEY);
    if (bytes === undefined) return;
    const decoded = decodeJson(bytes, stateShape);
    if (decoded.ok) this.state = decoded.value;
    else this.#logger.warn({ reason: decoded.reason }, "the scrub's state is unreadable");
    this.#saved = this.state;
  }

  change(changes: Partial<ScrubState>): void {
    this.state = { ...this.state, ...changes };
  }

  /** A full disk holds writes back, so only one is under way at a time. Never rejects. */
  save(): Promise<void> {
    if (this.#saved !== this.state) this.#saving ??= this.#write();
    return this.#saving ?? Promise.resolve();
  }

  async #write(): Promise<void> {
    while (this.#saved !== this.state) {
      this.#saved = this.state;
      await this.#store
        .write([{ type: "put", key: KEY, value: encodeJson(this.state) }], { sync: false })
        .catch((error: unknown) =>
          this.#logger.debug({ error }, "the scrub's state was not saved"),
        );
    }
    this.#saving = undefined;
  }
}
