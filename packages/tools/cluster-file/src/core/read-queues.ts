import { QUEUE_SETTINGS } from "@stratalog/base";
import { optionDeclarations } from "@stratalog/client/internal";
import { checkTopicName } from "@stratalog/metadata";
import type { GivenOptions, WantedQueue } from "./cluster-file.ts";
import type { FileNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import {
  type MapFields,
  fieldsWhere,
  type Form,
  optionsOf,
  readEntries,
  readList,
  readOptions,
  readText,
  withoutLines,
} from "./read-fields.ts";
import { readSchedules } from "./read-schedules.ts";
import { readTopicOptions } from "./read-topics.ts";

const { queue: OPTIONS, topic: TOPIC_OPTIONS, withRetrySettings } = optionDeclarations;

const QUEUE: Form = {
  what: "a queue",
  keys: [...optionsOf(OPTIONS), "schedules"],
  mistakes: OPTIONS.mistakes,
  advice: {
    ...Object.fromEntries(
      optionsOf(TOPIC_OPTIONS).map((name) => [
        name,
        `list the queue's topic under "topics", and set it there`,
      ]),
    ),
    paused: "use `strata queue pause`",
  },
};

export function readQueues(
  nodes: readonly FileNode[],
  nowMs: number,
  problems: Problems,
): WantedQueue[] {
  return readEntries(nodes, QUEUE, problems).map(({ name, line, fields }) => {
    const topic = readText(fields, "topic", problems);
    const wrong = topic && checkTopicName(topic.value);
    if (topic !== undefined && wrong !== undefined) problems.add(topic.line, wrong);
    const listed = fields.get("schedules");
    return {
      name,
      line,
      topic,
      options: readOwnOptions(fields, line, problems),
      ofTopic: readTopicOptions(fields, problems),
      schedules: listed && {
        value: readSchedules(readList(fields, "schedules", problems), nowMs, problems),
        line: listed.line,
      },
    };
  });
}

/** The options of `retry` appear at the top level. */
function readOwnOptions(fields: MapFields, line: number, problems: Problems): GivenOptions {
  const own = fieldsWhere(fields, (key) => key !== "topic" && !(key in TOPIC_OPTIONS.rules));
  const options = readOptions(own, OPTIONS, problems, isRemovable);
  const retryLine = options.get("retry")?.line ?? line;
  const flat = problems.attempt(retryLine, () => withRetrySettings(withoutLines(options))) ?? {};
  return new Map(
    Object.entries<unknown>({ ...flat })
      .filter(([name, value]) => name !== "retry" && value !== undefined)
      .map(([name, value]) => [name, { value, line: options.get(name)?.line ?? retryLine }]),
  );
}

function isRemovable(name: string): boolean {
  return QUEUE_SETTINGS.some(
    ({ option, stored, kind }) => option === name && stored === "if-set" && kind !== "flag",
  );
}
