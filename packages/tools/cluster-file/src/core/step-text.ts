import { inertLine } from "@stratalog/base";
import type { Difference, PlanStep } from "./plan-step.ts";

const SIGNS = { create: "+", change: "~", delete: "-" } as const;
const VALUE_LENGTH_MAX = 100;

/** What a step is about, such as "schedule nightly of queue reports". */
export function subjectOf({ kind, name, call }: PlanStep): string {
  if (kind === "quota") return `quota of ${name}`;
  return kind === "schedule" && "queue" in call
    ? `schedule ${name} of queue ${call.queue.name}`
    : `${kind} ${name}`;
}

/** A step as lines of a diff. */
export function stepText(step: PlanStep): string {
  return [
    `${SIGNS[step.action]} ${subjectOf(step)}`,
    ...step.differences.map((difference) => `    ${differenceText(difference)}`),
    ...(step.losses ?? []).map(({ value }) => `    ! ${value}`),
  ]
    .map(inertLine)
    .join("\n");
}

/** A step for `--json`. */
export function stepAsJson({
  action,
  kind,
  name,
  line,
  differences,
  losses = [],
  call,
}: PlanStep): object {
  const queue = kind === "schedule" && "queue" in call ? call.queue.name : undefined;
  return { action, kind, name, queue, line, differences, losses: losses.map(({ value }) => value) };
}

function differenceText({ option, before, after }: Difference): string {
  return `${option}: ${before === undefined ? "" : `${shown(before)} -> `}${shown(after)}`;
}

function shown(value: unknown): string {
  if (value === null) return "none";
  const text = typeof value === "string" && value !== "" ? value : JSON.stringify(value);
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}...` : text;
}
