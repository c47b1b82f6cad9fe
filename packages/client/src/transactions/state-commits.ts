import type { PartitionPosition } from "../groups/core/positions.ts";
import { notesText, type OffsetNotes } from "./core/offset-notes.ts";
import { REPLACED, staleStates } from "./core/states-basis.ts";
import type { StateOutputs } from "./output-writer.ts";
import type { OwnedStates } from "./owned-states.ts";
import type { StatePartition, StatesContext } from "./state-partition.ts";

/** What the states add to a transaction: their changes, and in the same step the offsets' metadata. */
export class StateCommits {
  readonly #owned: OwnedStates;
  readonly #context: StatesContext;
  readonly #hasOnExpiry: boolean;

  constructor(owned: OwnedStates, context: StatesContext, hasOnExpiry: boolean) {
    this.#owned = owned;
    this.#context = context;
    this.#hasOnExpiry = hasOnExpiry;
  }

  /** An input of each partition whose notes need a commit, even if no record comes. */
  withOutdatedNotes(): readonly PartitionPosition[] {
    const isOutdated = (own: StatePartition): boolean =>
      own.notes.idleSinceMs !== own.states.idle?.sinceMs ||
      own.notes.nextExpiryMs !== this.#nextExpiryMs(own);
    const outdated = this.#owned
      .loaded()
      .filter((own) => own.hasBegun && own.isActive && isOutdated(own));
    return outdated.flatMap(({ inputs }) => inputs.slice(0, 1));
  }

  /** The records of all changes since the last call. Throws if the states no longer match. */
  takeOutputs(): StateOutputs {
    const loaded = this.#owned.loaded();
    for (const each of loaded) each.check();
    this.#context.memory.check();
    this.#owned.changedBytes = 0;
    const { topic } = this.#context;
    const origins = new Map(loaded.map((each) => [each.partition, each.source.states]));
    return {
      outputs: loaded.flatMap((each) => each.takeOutputs()),
      // A producer goes on with a new topic of the same name, and the old one would miss the changes.
      errorOf: ({ partition, origin }) =>
        origin === origins.get(partition) ? undefined : staleStates({ topic, partition }, REPLACED),
    };
  }

  /** Undefined for a partition that is lost, whose transaction then fails. */
  takeMetadata(input: PartitionPosition): string | undefined {
    const own = this.#owned.loadedFor(input);
    if (own === undefined) return undefined;
    own.notes = this.#notesOf(own);
    return own.metadataOf(input) + notesText(own.notes);
  }

  #notesOf(own: StatePartition): OffsetNotes {
    return {
      after: this.#context.inFront.names,
      idleSinceMs: own.states.idle?.sinceMs,
      nextExpiryMs: this.#nextExpiryMs(own),
    };
  }

  #nextExpiryMs({ states }: StatePartition): number | undefined {
    return this.#hasOnExpiry ? states.schedule.nextDeadlineMs : undefined;
  }
}
