import type { Anomaly } from "./anomaly.ts";
import { claimOf, type History, isVisible, nameOf, type ValueInfo } from "./history.ts";
import type { Place } from "./history-event.ts";

/** Each committed value has one place, its own, in the order of its producer. */
export function* recordAnomalies(history: History): Iterable<Anomaly> {
  const outputs = new Set(history.all("pipeline").map(({ to }) => to));
  for (const info of history.values.values()) {
    if (info.send === undefined && !outputs.has(info.topic)) {
      yield { kind: "never-sent", text: `${describe(info)} was never sent` };
    }
    yield* placeAnomalies(info);
    yield* visibilityAnomalies(history, info);
  }
  yield* sharedOffsets(history);
  yield* disorders(history);
}

function at(sighting: Place & { readonly offset: number }): string {
  return `${nameOf(sighting)}@${sighting.offset}`;
}

function describe({ value, topic, sightings: [seen] }: ValueInfo): string {
  return `"${value}" (${seen === undefined ? topic : at(seen)})`;
}

function* placeAnomalies({ value, sightings }: ValueInfo): Iterable<Anomaly> {
  const places = new Set(sightings.map(at));
  if (places.size < 2) return;
  const stored = new Set(sightings.filter(({ type }) => type === "stored").map(at));
  yield stored.size > 1
    ? { kind: "doubled", text: `"${value}" is stored at ${[...stored].join(" and ")}` }
    : {
        kind: "one-value-at-two-offsets",
        text: `"${value}" was seen at ${[...places].join(" and ")}`,
      };
}

function* visibilityAnomalies(history: History, info: ValueInfo): Iterable<Anomaly> {
  const { transaction, sightings } = info;
  const claim = transaction === undefined ? undefined : claimOf(transaction);
  const whose = transaction === undefined ? "" : ` of ${claim} transaction ${transaction.name}`;
  const report = (kind: Anomaly["kind"], what: string): Anomaly => ({
    kind,
    text: `${describe(info)}${whose} ${what}`,
  });
  if (claim === "aborted" && isVisible(info)) yield report("aborted-read", "was read");
  const commitMs = transaction?.commitMs ?? -Infinity;
  if (sightings.some((seen) => seen.type === "read" && seen.atMs < commitMs)) {
    yield report("early-read", `was read before the commit was requested at ${commitMs}`);
  }
  if (!history.isCommitted(info) || !history.isMissing(info)) return;
  yield claim === "unknown" && !isVisible(info)
    ? report("torn", "is missing, but others of it were read")
    : report("lost", "is missing");
}

/** Aborted records count too: their offsets are never used again. */
function* sharedOffsets(history: History): Iterable<Anomaly> {
  const owners = new Map<string, string>();
  for (const { value, sightings } of history.values.values()) {
    for (const place of new Set(sightings.map(at))) {
      const owner = owners.getOrInsert(place, value);
      if (owner === value) continue;
      yield { kind: "two-values-at-one-offset", text: `${place} has "${owner}" and "${value}"` };
    }
  }
}

function* disorders(history: History): Iterable<Anomaly> {
  const lastOfSender = new Map<string, { readonly info: ValueInfo; readonly offset: number }>();
  for (const info of history.values.values()) {
    const { send, sightings } = info;
    const [seen] = sightings;
    if (send === undefined || seen === undefined || !history.isCommitted(info)) continue;
    // Plain sends have a producer id of their own, and one that was given up may land at any time.
    const isPlain = send.txn === undefined;
    if (isPlain && !sightings.some(({ type }) => type === "ack")) continue;
    const sender = `${nameOf(seen)} ${isPlain} ${send.instance}`;
    const last = lastOfSender.get(sender);
    lastOfSender.set(sender, { info, offset: seen.offset });
    if (last === undefined || last.offset <= seen.offset) continue;
    const text = `${send.instance} sent ${describe(last.info)} before ${describe(info)}`;
    yield { kind: "producer-order", text };
  }
}
