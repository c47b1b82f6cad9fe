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
  /** Only a call that has a dry run takes `dryRun`. */
  readonly effect: "reads" | "has a dry run" | "changes";
  readonly takes: readonly Word[];
  /** Makes the call with `options` added to that argument. It may fail for other reasons. */
  readonly call: (options: object, scene: Scene) => unknown;
}

function rowOf(effect: CallRow["effect"]) {
  return (call: CallRow["call"], takes: Word[] = ["signal"]): CallRow => {
    return { effect, call, takes };
  };
}

/** Makers of rows. They take the call and the words that it takes. It must refuse all others. */
export const reads = rowOf("reads");
export const hasDryRun = rowOf("has a dry run");
export const changes = rowOf("changes");

/** What a row says of a word. */
export function expectedReaction({ effect, takes }: CallRow, word: Word): "takes" | "refuses" {
  const isDryRun = word === "dryRun" || word === "validateOnly";
  return (isDryRun ? effect === "has a dry run" : takes.includes(word)) ? "takes" : "refuses";
}

/** For a call that goes on until its client closes: waits only for the check of its options. */
export function started(call: Promise<unknown>): Promise<unknown> {
  return Promise.race([call, new Promise((resolve) => setImmediate(resolve))]);
}
