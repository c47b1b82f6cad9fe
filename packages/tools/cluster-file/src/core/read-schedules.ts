import { CodedError, decodeBase64, encodeUtf8 } from "@stratalog/base";
import { jobHeaders } from "@stratalog/client";
import { optionDeclarations } from "@stratalog/client/internal";
import type { RecordHeader } from "@stratalog/record-batch";
import { checkedTiming, checkScheduleName } from "@stratalog/services";
import type { WantedSchedule } from "./cluster-file.ts";
import { type FileNode, isBlankNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import {
  type MapFields,
  fieldsWhere,
  type Form,
  optionsOf,
  readEntries,
  readFields,
  readOptions,
  readText,
} from "./read-fields.ts";

const OPTIONS = optionDeclarations.schedule;
const SCHEDULE: Form = { what: "a schedule", keys: optionsOf(OPTIONS), mistakes: OPTIONS.mistakes };
const HEADER: Form = { what: "a header", keys: ["key", "value"] };
/** The options other than these become headers of the job. */
const DIRECT = ["name", "cron", "timeZone", "everyMs", "key", "value", "headers"];

/** Reads schedules into the form in which brokers store them, so that the two can be compared. */
export function readSchedules(
  nodes: readonly FileNode[],
  nowMs: number,
  problems: Problems,
): WantedSchedule[] {
  return readEntries(nodes, SCHEDULE, problems).flatMap(({ name, line, fields }) => {
    const before = problems.count;
    const bytes = (key: string): Uint8Array | null => readBytes(fields.get(key)?.value, problems);
    const job = {
      key: bytes("key"),
      value: bytes("value"),
      headers: readHeaders(fields, problems),
    };
    const cron = readText(fields, "cron", problems)?.value;
    const timeZone = readText(fields, "timeZone", problems)?.value;
    const interval = fieldsWhere(fields, (key) => key === "everyMs");
    const every = readOptions(interval, OPTIONS, problems).get("everyMs");
    if (problems.count > before) return [];
    const schedule = { name, line, cron, timeZone, everyMs: every && Number(every.value), job };
    problems.attempt(line, () => checkScheduleName(name));
    const timingLine = (fields.get("cron") ?? every)?.line ?? line;
    const timing = problems.attempt(timingLine, () => checkedTiming(schedule, nowMs));
    if (timing?.type !== "cron") return [schedule];
    return [{ ...schedule, cron: timing.cron, timeZone: timing.timeZone }];
  });
}

function readHeaders(fields: MapFields, problems: Problems): readonly RecordHeader[] {
  const ofOptions = [...fields]
    .filter(([option]) => !DIRECT.includes(option))
    .flatMap(([option, { value: node, line }]) => {
      const value = node.type === "scalar" ? (node.value ?? node.text) : `a ${node.type}`;
      return Object.entries(problems.attempt(line, () => jobHeaders({ [option]: value }, 0)) ?? {});
    });
  return [
    ...readOwnHeaders(fields.get("headers")?.value, problems).filter(({ key }) =>
      ofOptions.every(([name]) => name !== key),
    ),
    ...ofOptions.map(([key, value]) => ({ key, value: encodeUtf8(value) })),
  ];
}

function readOwnHeaders(node: FileNode | undefined, problems: Problems): readonly RecordHeader[] {
  if (node === undefined || isBlankNode(node)) return [];
  if (node.type === "scalar") {
    return problems.add(node.line, "headers must be a map, or a list of { key, value }") ?? [];
  }
  if (node.type === "map") {
    return [...node.fields].map(([key, { value }]) => ({ key, value: readBytes(value, problems) }));
  }
  return node.items.flatMap((item) => {
    const fields = readFields(item, HEADER, problems);
    const key = fields?.get("key")?.value;
    if (key?.type !== "scalar") return problems.add(item.line, "a header needs a key") ?? [];
    return [{ key: key.text, value: readBytes(fields?.get("value")?.value, problems) }];
  });
}

/** A scalar is sent as it was written, `{ base64 }` as its bytes, and any other value as JSON. */
function readBytes(node: FileNode | undefined, problems: Problems): Uint8Array | null {
  if (node === undefined) return null;
  if (node.type === "scalar") {
    const { value, text } = node;
    return value === null || value instanceof Uint8Array ? value : encodeUtf8(text);
  }
  const isBinary = node.type === "map" && node.fields.size === 1;
  const base64 = isBinary ? node.fields.get("base64")?.value : undefined;
  if (base64 === undefined)
    return encodeUtf8(problems.attempt(node.line, () => jsonOf(node)) ?? "");
  const bytes =
    base64.type === "scalar" ? decodeBase64(base64.text.replaceAll(/\s/g, "")) : undefined;
  return bytes ?? problems.add(node.line, "the value of base64 is not valid base64") ?? null;
}

/** Numbers keep their digits, which a detour through a JavaScript number could round. */
function jsonOf(node: FileNode): string {
  if (node.type === "list") return `[${node.items.map(jsonOf).join(",")}]`;
  if (node.type === "map") {
    const pairs = [...node.fields].map(
      ([key, { value }]) => `${JSON.stringify(key)}:${jsonOf(value)}`,
    );
    return `{${pairs.join(",")}}`;
  }
  const { value, text } = node;
  if (typeof value !== "number" && !(value instanceof Uint8Array)) return JSON.stringify(value);
  if (typeof value === "number" && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(text))
    return text;
  throw new CodedError("INVALID_CONFIG", `JSON cannot hold ${text.slice(0, 50)}: put it in quotes`);
}
