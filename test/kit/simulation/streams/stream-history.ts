import type { ConsumedRecord, Revision, Stratalog } from "@stratalog/client";
import type { Dice } from "@stratalog/simulator";

/** The topic of entities, and the one without a key index that only has message ids. */
export const [ENTITIES, HOOKS] = ["events", "hooks"];
/** The entities. */
export const KEYS = Array.from({ length: 10 }, (_, at) => `entity-${at}`);

/** What a writer stores. No two have one name. */
export interface Fact {
  readonly name: string;
  /** The entity's newest fact when this one was decided: null for none, absent without a condition. */
  readonly after?: string | null | undefined;
  readonly id?: string;
}

/** A fact at its place. */
export interface Entry extends Fact {
  readonly offset: number;
  readonly isTombstone?: boolean;
}

/** What a replay has. */
export interface StoredEntry extends Entry {
  readonly key: string;
  readonly partition: number;
}

/** A revision as a number. */
export type Head = number | "none";

/** A call about one entity, from its beginning to its answer. */
export interface KeyCall {
  readonly key: string;
  readonly fromMs: number;
  readonly atMs: number;
}

/** A `read` or a `last`. */
export interface ReadEvent extends KeyCall {
  readonly type: "read";
  readonly query: { readonly direction?: string; readonly from?: number; readonly max?: number };
  readonly head: Head;
  readonly entries: readonly Entry[];
}

/** The answer to a record for `HOOKS`. */
export interface SentEvent extends Fact {
  readonly type: "sent";
  readonly partition?: number;
  readonly offset: number;
  readonly duplicate: boolean;
}

/** What writers note. A call with an unknown outcome leaves nothing, like one of a killed process. */
export type StreamEvent =
  | ReadEvent
  | SentEvent
  | (KeyCall & { readonly type: "appended"; readonly entries: readonly Entry[] })
  | (KeyCall & { readonly type: "conflict"; readonly expected: Head; readonly head: Head })
  | (KeyCall & { readonly type: "deleting" | "deleted"; readonly head: number })
  | { readonly type: "known" | "refused"; readonly name: string }
  | { readonly type: "trimmed"; partition: number; offset: number; atMs: number };

/** What a writer needs of its process, which is simulated or real. */
export interface Actor<Event = StreamEvent> {
  readonly log: Stratalog;
  readonly dice: Dice;
  readonly nowMs: () => number;
  readonly newName: () => string;
  /** Waits until the next write. False when the writer is to stop. */
  readonly pause: () => Promise<boolean>;
  readonly record: (event: Event) => void;
}

/** The revision as a history has it. */
export function headOf(revision: Revision | number): Head {
  return revision === "none" ? revision : Number(revision);
}

/** A tombstone has its fact in a header. */
export function entryOf(record: ConsumedRecord<unknown, unknown>): Entry {
  const isTombstone = record.valueBytes === null;
  const fact = JSON.parse((isTombstone ? record.header("fact") : record.text()) ?? "") as Fact;
  return { ...fact, offset: record.position, isTombstone };
}

/** All committed records of a topic, without the help of its index. */
export async function replayed(log: Stratalog, topic: string): Promise<readonly StoredEntry[]> {
  const stored: StoredEntry[] = [];
  for await (const record of log.replay({ topic })) {
    stored.push({ ...entryOf(record), key: String(record.key), partition: record.partition });
  }
  return stored;
}
