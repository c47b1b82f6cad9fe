import type { Anomaly } from "./anomaly.ts";
import { type History, nameOf, type TransactionInfo } from "./history.ts";
import type { Position } from "./history-event.ts";

/** An offset that a transaction tried to commit. */
interface Attempt {
  readonly offset: number;
  readonly transaction: TransactionInfo;
  /** From when on some client knew that it had committed. */
  readonly knownMs: number;
}

/** A group's offsets share the fate of their transactions' records. */
export function* offsetAnomalies(history: History): Iterable<Anomaly> {
  const attempts = new Map<string, Attempt[]>();
  for (const transaction of history.transactions.values()) {
    for (const { group, offset, ...place } of transaction.offsets) {
      const attempt = { offset, transaction, knownMs: knownMsOf(transaction) };
      attempts.getOrInsert(`${nameOf(place)} ${group}`, []).push(attempt);
    }
  }
  for (const position of history.all("position")) {
    const tried = attempts.get(`${nameOf(position)} ${position.group}`);
    if (tried !== undefined) yield* positionAnomalies(history, position, tried);
  }
}

function knownMsOf({ end, values }: TransactionInfo): number {
  let knownMs = end?.outcome === "committed" ? end.atMs : Infinity;
  for (const seen of values.flatMap(({ sightings }) => sightings)) {
    if (seen.type === "read") knownMs = Math.min(knownMs, seen.atMs);
  }
  return knownMs;
}

function* positionAnomalies(
  history: History,
  position: Position,
  attempts: readonly Attempt[],
): Iterable<Anomaly> {
  const { group, offset, fromMs } = position;
  const when = fromMs === undefined ? "in the end" : `at ${fromMs}`;
  const stands = `${when} group ${group} stands at ${nameOf(position)}@${offset}`;
  const isExplained = attempts.some(
    (one) => one.offset === offset && history.fateOf(one.transaction) !== "aborted",
  );
  if (offset >= 0 && !isExplained) {
    yield { kind: "offsets-without-records", text: `${stands}, which no transaction committed` };
  }
  const newer = attempts.findLast(
    (one) =>
      one.offset > offset &&
      history.fateOf(one.transaction) === "committed" &&
      (fromMs === undefined || one.knownMs < fromMs),
  );
  if (newer === undefined) return;
  const text = `${stands}, but ${newer.transaction.name} has committed ${newer.offset}`;
  yield { kind: "records-without-offsets", text };
}

/** No commit succeeds that an instance requests after a newer one has started. */
export function* fencingAnomalies(history: History): Iterable<Anomaly> {
  const starts = history.all("started").toSorted((a, b) => a.atMs - b.atMs);
  const successors = new Map(
    starts.map(({ instance, transactionalId, atMs }) => [
      instance,
      starts.find(
        (other) =>
          other.transactionalId === transactionalId &&
          other.instance !== instance &&
          other.fromMs > atMs,
      ),
    ]),
  );
  for (const transaction of history.transactions.values()) {
    const { name, values, commitMs = -Infinity } = transaction;
    const instance = values[0]?.send?.instance;
    const successor = instance === undefined ? undefined : successors.get(instance);
    if (successor === undefined || commitMs <= successor.atMs) continue;
    if (history.fateOf(transaction) !== "committed") continue;
    const text = `${instance} committed ${name} after ${successor.instance} had started`;
    yield { kind: "fenced-commit", text };
  }
}
