import { json, type Stratalog, string } from "@stratalog/client";
import type { Version } from "../versions.ts";

export const SERDES = { key: string, value: json<number>() };

/** One kind of reader in the service, with all that it keeps from one start to the next. */
export interface Reader {
  readonly name: string;
  start(log: Stratalog, version: Version): Reading;
  /** Throws unless lost records explain a failure. Otherwise it does what the manual advises. */
  recover(error: unknown): Promise<void>;
}

/** A reader in one process. */
export interface Reading {
  /** Resolves after the client has closed, and rejects if the reader fails. */
  readonly ended: Promise<unknown>;
  /** How its state differs from the right one. */
  problems(): Promise<readonly string[]> | readonly string[];
  /** Tells the model that the state is right. */
  fulfil(): void;
}

/** The state of a key after a record. */
export function applied(state: readonly number[] = [], value: number | null): readonly number[] {
  return value === null ? [] : [...state, value];
}

/** The problem of a state that another version's fold has made, in whole or in part. */
export function foreignFolds(states: Iterable<readonly number[]>, { sign }: Version): string[] {
  const foreign = [...states].filter((state) => state.some((each) => Math.sign(each) !== sign));
  return foreign.map((state) => `has [${state.join()}] from the other version's fold`);
}
