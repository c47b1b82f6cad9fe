import type { Anomaly } from "./anomaly.ts";
import { type History, nameOf } from "./history.ts";
import type { Pipeline } from "./history-event.ts";

/** A pipeline's output has each input once, and its group stands behind just those. */
export function* pipelineAnomalies(history: History, pipeline: Pipeline): Iterable<Anomaly> {
  const { from, to, group } = pipeline;
  const stored = history.all("stored");
  const counts = new Map<string, number>();
  for (const { topic, value } of stored) {
    const [input = ""] = value.split("|", 1);
    if (topic === to) counts.set(input, (counts.get(input) ?? 0) + 1);
  }
  const positions = new Map(
    history
      .all("position")
      .filter((position) => position.group === group && position.fromMs === undefined)
      .map((position) => [nameOf(position), position.offset]),
  );
  const inputs = stored.filter(({ topic }) => topic === from);
  for (const input of inputs) {
    const count = counts.get(input.value) ?? 0;
    const what = `"${input.value}" (${nameOf(input)}@${input.offset}) has ${count} outputs in ${to}`;
    if (count !== 1) yield { kind: count === 0 ? "input-never" : "input-twice", text: what };
    if (group === undefined) continue;
    const position = positions.get(nameOf(input)) ?? -1;
    const text = `${what}, and group ${group} stands at ${position}`;
    if (count === 0 && input.offset < position) yield { kind: "offsets-without-records", text };
    if (count > 0 && input.offset >= position) yield { kind: "records-without-offsets", text };
  }
  for (const { value } of inputs) counts.delete(value);
  for (const input of counts.keys()) {
    yield { kind: "output-without-input", text: `${to} has an output of "${input}", not ${from}` };
  }
}
