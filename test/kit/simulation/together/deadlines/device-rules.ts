import { isDeepStrictEqual } from "node:util";
import { must } from "@stratalog/simulator";
import { type Report, reporting, type Sighting, type Signal, watching } from "./device-stages.ts";
import { predict, type Timed } from "./stage-model.ts";

/** All that is stored about one device. */
export interface Device {
  readonly key: string;
  readonly signals: readonly Timed<Signal>[];
  readonly reports: readonly Report[];
}

const TYPES: readonly Sighting["type"][] = ["alive", "silent", "lost"];

/** Whether the device has been reported as lost after its last heartbeat, if it has any. */
export function isFinished({ signals, reports }: Device): boolean {
  const beat = serialsOf(signals, "beats").at(-1);
  const sightings = reports.flatMap((report) => report.sightings);
  return beat === undefined || sightings.some((one) => one.type === "lost" && one.beat === beat);
}

/**
 * Checks what holds however late a write or wrong a clock was. Each heartbeat is seen once, with
 * no other move than the last before it, and each of its deadlines passes at most once.
 */
export function checkOnce(device: Device): void {
  const sightings = device.reports.flatMap((report) => report.sightings);
  const expected = serialsOf(device.signals, "beats").flatMap((beat) => {
    const count = sightings.filter((one) => one.beat === beat).length;
    return TYPES.slice(0, Math.max(1, count)).map((type) => ({ type, beat }));
  });
  const seen = sightings.map(({ type, beat }) => ({ type, beat }));
  must(isDeepStrictEqual(seen, expected), `each sighting is reported once: ${describe(device)}`);
  const moves = serialsOf(device.signals, "moves");
  for (const { type, beat, move } of sightings) {
    if (type !== "alive" || move === null) continue;
    const last = moves.findLast((serial) => serial < beat);
    must(move === last, `a heartbeat is joined with the last move before it: ${describe(device)}`);
  }
}

/** Compares the reports with the model's, as far as they are determined. Returns those. */
export function checkExact(device: Device): readonly Report[] {
  const first = predict(watching, device.signals);
  const second = predict(reporting, first.results);
  const certainToMs = Math.min(first.certainToMs, second.certainToMs);
  const isCertain = ({ timestamp }: Report): boolean => timestamp <= certainToMs;
  const expected = second.results.map(({ value }) => value).filter(isCertain);
  must(
    isDeepStrictEqual(device.reports.filter(isCertain), expected),
    `the records' times determine the reports: ${describe(device)}, not ${textOf(expected)}`,
  );
  return expected;
}

function serialsOf(signals: Device["signals"], type: Signal["type"]): readonly number[] {
  return signals.flatMap(({ value }) => (value.type === type ? value.serial : []));
}

function describe({ key, signals, reports }: Device): string {
  const records = signals.map(
    ({ value, timeMs, writtenMs }) =>
      `${value.serial} in ${value.type} at ${timeMs}+${writtenMs - timeMs}`,
  );
  return `${key} has ${records.join(", ")}, and the reports ${textOf(reports)}`;
}

function textOf(reports: readonly Report[]): string {
  const texts = reports.map(({ sightings, timestamp }) => {
    const list = sightings.map(({ type, beat, move }) => `${type} ${beat}/${move}`);
    return `[${list.join(", ")}] at ${timestamp}`;
  });
  return texts.join(" ") || "none";
}
