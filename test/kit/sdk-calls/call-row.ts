import type { Logger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";

/** The option words that several calls share, each with a value that is valid wherever it is taken. */
export const SHARED_WORDS = {
  dryRun: true,
  validateOnly: true,
  dry_run: true,
  signal: new AbortController().signal,
  timeoutMs: 20_000,
  from: "earliest",
  retry: { attempts: 2 },
  ifNotExists: true,
  expected: "none",
  expectedOffset: 0,
  id: "an-id",
  ids: ["an-id"],
  colour: "red",
} as const;

export type Word = keyof typeof SHARED_WORDS;

/** What a call does with a word: it takes it silently, warns once that it ignores it, or refuses it. */
export type Reaction = "takes" | "warns" | "refuses";

/** What a row can use. The cluster has the topics, queues and users of `public-calls.test.ts`. */
export interface Scene {
  /** A client of the row's own, whose warnings are watched. */
  readonly log: Stratalog;
  readonly logger: Logger;
  readonly brokers: string[];
  /** A name that nothing has yet. */
  readonly fresh: () => string;
}

/** One options argument of one public call. */
export interface CallRow {
  /** Decides what `dryRun` must do: nothing, be honoured, or be refused. */
  readonly effect: "reads" | "has a dry run" | "changes";
  readonly takes: readonly Word[];
  readonly refuses: readonly Word[];
  /** Makes the call with `options` added to that argument. It may fail for other reasons. */
  readonly call: (options: object, scene: Scene) => unknown;
}

function rowOf(effect: CallRow["effect"]) {
  return (call: CallRow["call"], takes: Word[] = ["signal"], refuses: Word[] = []): CallRow => {
    return { effect, call, takes, refuses };
  };
}

/** Makers of rows. They take the call, the words that it takes, and those that it refuses. */
export const reads = rowOf("reads");
export const hasDryRun = rowOf("has a dry run");
export const changes = rowOf("changes");

/** What a row says of a word. A word that it does not list gets a warning. */
export function expectedReaction({ effect, takes, refuses }: CallRow, word: Word): Reaction {
  if (effect !== "reads" && word === "dry_run") return "refuses";
  if (effect !== "reads" && (word === "dryRun" || word === "validateOnly")) {
    return effect === "changes" ? "refuses" : "takes";
  }
  if (takes.includes(word)) return "takes";
  return refuses.includes(word) ? "refuses" : "warns";
}

/** For a call that goes on until its client closes: waits only for the check of its options. */
export function started(call: Promise<unknown>): Promise<unknown> {
  return Promise.race([call, new Promise((resolve) => setImmediate(resolve))]);
}
