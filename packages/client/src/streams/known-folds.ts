import { CodedError, encodeUtf8 } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import type { EntitySnapshot } from "./core/entity-snapshot.ts";

/** Two different folds may happen to agree on one entity. */
const MATCHES_NEEDED = 3;

/**
 * Tells a stream's own snapshots from those of another fold with the same `version`. Another source
 * text proves nothing, because a bundler changes it too. So such a snapshot is compared with the
 * stream's own state, until the text has proved to give the same states.
 */
export class KnownFolds {
  /** The checksum of this stream's fold. */
  readonly own: number;
  readonly #matchCounts = new Map<number | undefined, number>();
  readonly #topics: { readonly events: string; readonly snapshots: string | undefined };
  #hasMetOther = false;

  constructor(options: {
    readonly topic: string;
    readonly snapshots?: { readonly topic: string } | undefined;
    readonly initial: unknown;
    readonly fold: unknown;
  }) {
    const { topic, snapshots, initial, fold } = options;
    const functions = snapshots ? [initial, fold].filter((one) => typeof one === "function") : [];
    this.own = crc32c(encodeUtf8(functions.map(String).join("\n")));
    this.#topics = { events: topic, snapshots: snapshots?.topic };
  }

  isOwn({ fold = this.own }: EntitySnapshot): boolean {
    return fold === this.own || (this.#matchCounts.get(fold) ?? 0) >= MATCHES_NEEDED;
  }

  /** Notes whether a snapshot has the state that this stream's fold gives. Throws if it has not. */
  onCompared({ fold }: EntitySnapshot, isSame: boolean): void {
    if (isSame) this.#matchCounts.set(fold, (this.#matchCounts.get(fold) ?? 0) + 1);
    else this.#hasMetOther = true;
    this.check();
  }

  /** Throws INVALID_CONFIG once the snapshot topic has proved to be another fold's. */
  check(): void {
    if (!this.#hasMetOther) return;
    const { events, snapshots = "" } = this.#topics;
    const message =
      `stream: ${snapshots} has the snapshots of another fold of ${events}. Give each fold a ` +
      "snapshot topic of its own, or increase version if you have changed this one";
    throw new CodedError("INVALID_CONFIG", message, { details: { topic: snapshots } });
  }
}
