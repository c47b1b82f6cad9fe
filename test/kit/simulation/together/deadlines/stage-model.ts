/** The states of one key, as far as a stage uses them. */
interface States<State> {
  get(name: string): State | undefined;
  set(name: string, state: State, options: { readonly expiresInMs: number }): void;
  delete(name: string): void;
}

interface Expiry<State> {
  readonly name: string;
  readonly state: State;
  readonly timestamp: number;
}

/** The logic of a transform, which both the SDK and the model can run. */
export interface Stage<Input, State, Result> {
  onRecord(input: Input, states: States<State>): readonly Result[];
  onExpiry(expiry: Expiry<State>, states: States<State>): readonly Result[];
}

/** A record of one key. */
export interface Timed<Value> {
  readonly value: Value;
  readonly timeMs: number;
  /** When its write, or that of the record that caused it, was known to be stored. */
  readonly writtenMs: number;
}

/** What a stage must make of one key's records. */
export interface Prediction<Result> {
  readonly results: readonly Timed<Result>[];
  /**
   * The time of the first record that was written only after a deadline which it precedes. That
   * deadline may have passed without it, so the records' times do not determine later results.
   */
  readonly certainToMs: number;
}

/** Runs a stage on one key's records, by their times alone, until no deadline is left. */
export function predict<Input, State, Result>(
  stage: Stage<Input, State, Result>,
  records: readonly Timed<Input>[],
): Prediction<Result> {
  const stored = new Map<string, Expiry<State>>();
  const results: Timed<Result>[] = [];
  let certainToMs = Infinity;
  const statesAt = (timeMs: number): States<State> => ({
    get: (name) => stored.get(name)?.state,
    set: (name, state, { expiresInMs }) =>
      void stored.set(name, { name, state, timestamp: timeMs + expiresInMs }),
    delete: (name) => void stored.delete(name),
  });
  const firstUpTo = (timeMs: number): Expiry<State> | undefined =>
    [...stored.values()]
      .filter(({ timestamp }) => timestamp <= timeMs)
      .toSorted((a, b) => a.timestamp - b.timestamp)[0];
  const expireUpTo = (timeMs: number): void => {
    for (let due = firstUpTo(timeMs); due !== undefined; due = firstUpTo(timeMs)) {
      stored.delete(due.name);
      for (const value of stage.onExpiry(due, statesAt(due.timestamp))) {
        results.push({ value, timeMs: due.timestamp, writtenMs: due.timestamp });
      }
    }
  };
  for (const record of records.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const { value: input, timeMs, writtenMs } = record;
    expireUpTo(timeMs);
    if (firstUpTo(writtenMs) !== undefined) certainToMs = Math.min(certainToMs, timeMs);
    for (const value of stage.onRecord(input, statesAt(timeMs))) results.push({ ...record, value });
  }
  expireUpTo(Infinity);
  return { results, certainToMs };
}
