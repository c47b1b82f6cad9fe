import type { ResetRule } from "@stratalog/client/internal";
import { visible, visibleJson } from "./byte-text.ts";
import { bytesAsJson, partsAsJson, type RecordParts } from "./record-export.ts";

/** One thing to do, as a command and as a program. */
export interface Snippet {
  readonly command?: string;
  readonly program: string;
}

/** Completes a snippet with the cluster's addresses. */
export type SnippetFor = (brokers: readonly string[]) => Snippet;

/** Where a read begins. */
export type ReadStart = Exclude<ResetRule, "latest" | { readonly shift: number }>;

/** Quotes a word for a POSIX shell, on one line. Bytes that must stay exact are passed as JSON. */
export function shellWord(word: string): string {
  if (/^[\w./:@,+-]+$/.test(word)) return word;
  return `'${visible(word)
    .replace(/[\t\n]/g, " ")
    .replaceAll("'", "'\\''")}'`;
}

function command(brokers: readonly string[], ...words: readonly (string | number)[]): string {
  return ["npx", "stratalog", ...words.map(String), "--brokers", brokers.join(",")]
    .map(shellWord)
    .join(" ");
}

function program(brokers: readonly string[], ...lines: readonly string[]): string {
  const connection = `const log = connect({ brokers: ${visibleJson(brokers)} });`;
  const opening = ['import { connect } from "@stratalog/client";', "", connection];
  return [...opening, ...lines, "await log.close();"].join("\n");
}

function literal(bytes: Uint8Array | null): string {
  const json = bytesAsJson(bytes);
  if (json === null || typeof json === "string") return visibleJson(json);
  return 'Buffer.from("' + json.base64 + '", "base64")';
}

const partitionFlag = (partition: number | undefined): readonly (string | number)[] =>
  partition === undefined ? [] : ["--partition", partition];

export const firstTopicSnippet: SnippetFor = (brokers) => ({
  command: [
    command(brokers, "topic", "create", "greetings", "--partitions", 3),
    `echo hello | ${command(brokers, "produce", "greetings")}`,
  ].join("\n"),
  program: program(
    brokers,
    'await log.admin().createTopic({ name: "greetings", partitions: 3 });',
    'await log.producer().send({ topic: "greetings", value: "hello" });',
  ),
});

export const firstGroupSnippet: SnippetFor = (brokers) => ({
  command: command(brokers, "consume", "orders", "--group", "billing", "--from", "start"),
  program: program(
    brokers,
    'const consumer = log.consumer({ group: "billing", topics: ["orders"] });',
    "await consumer.run({",
    "  retry: { attempts: 5 },",
    "  deadLetter: true,",
    "  handler: async (record) => console.log(record.json()),",
    "});",
  ),
});

export const firstQueueSnippet: SnippetFor = (brokers) => ({
  command: [
    command(brokers, "queue", "create", "mail"),
    `echo hello | ${command(brokers, "queue", "add", "mail")}`,
    `${command(brokers, "queue", "work", "mail")} -- cat`,
  ].join("\n"),
  program: program(
    brokers,
    'await log.admin().createQueue({ name: "mail" });',
    'const queue = log.queue({ name: "mail" });',
    'await queue.add({ value: "hello" });',
    "const worker = await queue.work({ handler: async (job) => console.log(job.text()) });",
    "await worker.finished;",
  ),
});

/** A share group's name does not say which topic is meant. */
export function addJobSnippet(queue: { name: string; topic: string; joined: boolean }): SnippetFor {
  const { name, topic, joined } = queue;
  const flag = joined ? ["--topic", topic] : [];
  const option = joined ? `, topic: ${visibleJson(topic)}` : "";
  return (brokers) => ({
    command: `echo hello | ${command(brokers, "queue", "add", name, ...flag)}`,
    program: program(
      brokers,
      `const queue = log.queue({ name: ${visibleJson(name)}${option} });`,
      'await queue.add({ value: "hello" });',
    ),
  });
}

export function scheduleSnippet(queue: {
  name: string;
  topic: string;
  joined: boolean;
}): SnippetFor {
  const { name, topic, joined } = queue;
  const flags = ["--cron", "30 2 * * *", "--value", "hello", ...(joined ? ["--topic", topic] : [])];
  const option = joined ? `, topic: ${visibleJson(topic)}` : "";
  return (brokers) => ({
    command: command(brokers, "queue", "schedule", name, "nightly", ...flags),
    program: program(
      brokers,
      `const queue = log.queue({ name: ${visibleJson(name)}${option} });`,
      'await queue.schedule({ name: "nightly", cron: "30 2 * * *", value: "hello" });',
    ),
  });
}

export function sendSnippet(topic: string, record: RecordParts, partition?: number): SnippetFor {
  return (brokers) => {
    const produce = command(brokers, "produce", topic, "--json", ...partitionFlag(partition));
    const headers = record.headers.map(
      ({ key, value }) => `{ key: ${visibleJson(key)}, value: ${literal(value)} }`,
    );
    return {
      command: `printf '%s\\n' ${shellWord(visibleJson(partsAsJson(record)))} | ${produce}`,
      program: program(
        brokers,
        "await log.producer().send({",
        `  topic: ${visibleJson(topic)},`,
        ...(partition === undefined ? [] : [`  partition: ${partition},`]),
        `  key: ${literal(record.key)},`,
        `  value: ${literal(record.value)},`,
        ...(headers.length === 0 ? [] : [`  headers: [${headers.join(", ")}],`]),
        "});",
      ),
    };
  };
}

export function replaySnippet(topic: string, start: ReadStart, partition?: number): SnippetFor {
  const [word, from] = startForms(start);
  return (brokers) => ({
    command: command(
      brokers,
      "replay",
      topic,
      "--from",
      word,
      ...partitionFlag(partition),
      "--json",
    ),
    program: program(
      brokers,
      "const records = log.replay({",
      `  topic: ${visibleJson(topic)},`,
      ...(partition === undefined ? [] : [`  partitions: [${partition}],`]),
      `  from: ${from},`,
      "});",
      "for await (const record of records) console.log(record);",
    ),
  });
}

/** A start for the command line and for the SDK. */
function startForms(start: ReadStart): readonly [string, string] {
  if (start === "earliest") return ["start", '"earliest"'];
  if ("offset" in start) return [`${start.offset}`, `{ offset: ${start.offset} }`];
  return [`@${start.timestampMs}`, `{ timestamp: ${start.timestampMs} }`];
}

/** The state of a record's key just after that record. */
export function stateSnippet(
  topic: string,
  at: { readonly key: Uint8Array | null; readonly partition: number; readonly offset: number },
  isMerged: boolean,
): SnippetFor {
  const next = isMerged ? "{ ...state, ...record.json() }" : "record.text()";
  return (brokers) => ({
    program: program(
      brokers,
      "const view = await log.materialize({",
      `  topic: ${visibleJson(topic)},`,
      `  to: { offsets: { ${at.partition}: ${at.offset + 1} } },`,
      `  fold: (state, record) => (record.value === null ? undefined : ${next}),`,
      "});",
      `const state = view.get(${literal(at.key)});`,
      "console.log(state);",
    ),
  });
}
