import { median } from "../../test/kit/observers/statistics.ts";
import { comparison, markdownTable, type Sample } from "../kafka/comparison.ts";
import { shown } from "../report/figure.ts";
import { COLUMNS, type Column } from "./columns.ts";
import { titleOf, WORKS } from "./rows.ts";

const isCpu = (figure: string): boolean => figure.includes("CPU");

/** Rates and latencies, processor time, and Stratalog's medians as multiples of the others. */
export function tablesOf(samples: readonly Sample[], columns: readonly Column[]): string {
  const only = (keeps: (figure: string) => boolean): Sample[] =>
    samples.map(({ target, measured }) => {
      const kept = Object.entries(measured).filter(([figure]) => keeps(figure));
      return { target, measured: Object.fromEntries(kept) };
    });
  const speeds = only((figure) => !isCpu(figure));
  const parts = [comparison(speeds), comparison(only(isCpu)), ...multiples(speeds, columns)];
  return parts.join("\n");
}

function multiples(samples: readonly Sample[], all: readonly Column[]): readonly string[] {
  const ours = COLUMNS.sdk.name;
  const medianOf = (name: string, figure: string): number =>
    median(samples.flatMap((one) => (one.target === name ? (one.measured[figure] ?? []) : [])));
  const figures = new Set(
    samples.flatMap(({ target, measured }) => (target === ours ? Object.keys(measured) : [])),
  );
  const times = (figure: string, others: readonly number[]): string => {
    const known = others.filter((value) => !Number.isNaN(value));
    const best = figure.endsWith("ms") ? Math.min(...known) : Math.max(...known);
    return known.length === 0 ? "" : shown(medianOf(ours, figure) / best);
  };
  const columns = all.flatMap(({ name, client }) =>
    client === "java" ? { title: name, names: [name] } : [],
  );
  const node = all.flatMap(({ name, client }) => (["java", "sdk"].includes(client) ? [] : name));
  if (node.length > 0) columns.push({ title: "Kafka, fastest client for Node", names: node });
  const rivalRows = [...figures].map((figure) => {
    const others = columns.map(({ names }) => names.map((name) => medianOf(name, figure)));
    return [figure].concat(others.map((values) => times(figure, values)));
  });
  const codecRows = Object.values(WORKS).flatMap((work) => {
    const figure = `${titleOf(work, work.phase)}, records/s`;
    const plain = `${titleOf({ ...work, codec: "none" }, work.phase)}, records/s`;
    const isKnown = figure !== plain && figures.has(figure) && figures.has(plain);
    return isKnown ? [[figure, times(figure, [medianOf(ours, plain)])]] : [];
  });
  const rivalHead = ["Stratalog, times", ...columns.map(({ title }) => title)];
  return [
    ...(columns.length > 0 && figures.size > 0 ? [markdownTable(rivalHead, rivalRows)] : []),
    ...(codecRows.length > 0
      ? [markdownTable(["Stratalog, times", "its rate without compression"], codecRows)]
      : []),
  ];
}
