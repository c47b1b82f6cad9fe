import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DRY_RUN_RULES } from "../src/core/options/dry-run.ts";
import type { OptionSet } from "../src/core/options/option-check.ts";
import { CONNECT_OPTIONS } from "../src/api/connect.ts";
import { ACCESS_OPTIONS } from "../src/access/access-options.ts";
import { ADMIN_OPTIONS } from "../src/admin/admin-options.ts";
import { NEW_TOPIC_OPTIONS } from "../src/admin/new-topic-options.ts";
import { BATCH_OPTIONS } from "../src/fetch/core/batch-size.ts";
import { CONSUMER_OPTIONS } from "../src/groups/consumer-options.ts";
import { RUN_OPTIONS } from "../src/groups/run-options.ts";
import { MATERIALIZE_OPTIONS } from "../src/views/materialize-options.ts";
import { PRODUCER_OPTIONS } from "../src/produce/producer-options.ts";
import { PROJECT_OPTIONS } from "../src/projections/project-options.ts";
import { PEEK_OPTIONS, SELECTION_RULES } from "../src/queues/job-filter.ts";
import { NEW_QUEUE_OPTIONS } from "../src/queues/admin/new-queue-options.ts";
import { QUEUE_OPTIONS } from "../src/queues/queue-options.ts";
import { WORK_OPTIONS } from "../src/queues/worker/work-options.ts";
import { REPLAY_OPTIONS } from "../src/replay/replay-options.ts";
import {
  APPEND_OPTIONS,
  FOLLOW_OPTIONS,
  READ_OPTIONS,
  FOLDED_STREAM_OPTIONS,
  LOAD_OPTIONS,
  UPDATE_OPTIONS,
  UPDATE_STREAMS_OPTIONS,
} from "../src/streams/stream-options.ts";
import { TRANSACTION_OPTIONS } from "../src/transactions/transaction-options.ts";
import { TRANSFORM_OPTIONS } from "../src/transactions/transform-options.ts";

const STREAM = "streams/stream-types.ts";
const WAIT = "produce/producer-requests.ts";
const SIGNAL = "core/options/call-options.ts";
const ADMIN = "admin/admin-types.ts";
const DRY_RUN = "core/options/dry-run.ts";
const FILTER = "queues/job-filter.ts";

/** Calls, their options, and the files whose types say what each option means. */
const CALLS: readonly (readonly [call: string, set: OptionSet, files: readonly string[]])[] = [
  [
    "connect(options)",
    CONNECT_OPTIONS,
    [
      "api/connect.ts",
      "api/stratalog.ts",
      "connection/auth/client-auth.ts",
      "grpc/client-tls.ts#ClientTls",
    ],
  ],
  ["log.producer(options)", PRODUCER_OPTIONS, ["produce/producer-options.ts"]],
  [
    "producer.transaction(work, options)",
    TRANSACTION_OPTIONS,
    ["transactions/transaction-options.ts#TransactionOptions"],
  ],
  ["log.consumer(options)", CONSUMER_OPTIONS, ["groups/consumer-options.ts"]],
  [
    "consumer.batches(options), replay.batches(options)",
    BATCH_OPTIONS,
    ["fetch/core/batch-size.ts"],
  ],
  [
    "consumer.run(options)",
    RUN_OPTIONS,
    ["groups/run-options.ts#RunOptions", "groups/run-options.ts"],
  ],
  [
    "consumer.transform(options)",
    TRANSFORM_OPTIONS,
    [
      "transactions/transform-options.ts",
      "transactions/states-options.ts#TransformStatesOptions",
      "groups/run-options.ts#RunOptions",
      "groups/run-options.ts",
    ],
  ],
  ["log.replay(options)", REPLAY_OPTIONS, ["replay/replay-options.ts"]],
  [
    "log.materialize(options)",
    MATERIALIZE_OPTIONS,
    ["views/materialize-options.ts", "replay/replay-options.ts"],
  ],
  [
    "log.project(options)",
    PROJECT_OPTIONS,
    ["projections/project-options.ts", "groups/consumer-options.ts", "groups/run-options.ts"],
  ],
  ["log.admin().createTopic(options)", NEW_TOPIC_OPTIONS, ["admin/topic-change-types.ts", DRY_RUN]],
  [
    "log.admin().deleteRecords(topic, options)",
    ADMIN_OPTIONS.deleteRecords,
    [`${ADMIN}#DeleteRecordsOptions`, DRY_RUN],
  ],
  [
    "log.admin().resetOffsets(group, options)",
    ADMIN_OPTIONS.resetOffsets,
    [`${ADMIN}#OffsetResetOptions`, DRY_RUN],
  ],
  [
    "log.admin().createQueue(options)",
    NEW_QUEUE_OPTIONS,
    ["queues/queue-types.ts", "admin/topic-change-types.ts", DRY_RUN],
  ],
  ["log.queue(options)", QUEUE_OPTIONS, ["queues/queue-options.ts"]],
  ["queue.work(options)", WORK_OPTIONS, ["queues/worker/work-options.ts"]],
  ["queue.peek(options)", PEEK_OPTIONS, [`${FILTER}#PeekOptions`, `${FILTER}#JobFilter`]],
  [
    "queue.purge(options), queue.revive(options)",
    { ...PEEK_OPTIONS, rules: SELECTION_RULES },
    [`${FILTER}#JobSelection`, `${FILTER}#JobFilter`],
  ],
  ["log.stream(options)", FOLDED_STREAM_OPTIONS, [STREAM]],
  ["stream.load(key, options)", LOAD_OPTIONS, [`${STREAM}#DatedLoadOptions`, SIGNAL]],
  ["stream.read(key, options)", READ_OPTIONS, [`${STREAM}#ReadOptions`, SIGNAL]],
  ["stream.append(key, events, options)", APPEND_OPTIONS, [`${STREAM}#WriteOptions`, WAIT]],
  ["stream.update(key, options)", UPDATE_OPTIONS, [`${STREAM}#WriteOptions`, WAIT]],
  [
    "log.updateStreams(work, options)",
    UPDATE_STREAMS_OPTIONS,
    ["streams/stream-transaction-types.ts", WAIT],
  ],
  ["stream.follow(options)", FOLLOW_OPTIONS, [`${STREAM}#FollowOptions`, SIGNAL]],
];

/** The page with every option, whole: rules say what each may be, the types what it means. */
export function optionsPage(): string {
  const chapters = CALLS.map(([call, set, files]) => {
    const source = files.map(typesOf).join("\n");
    const head = [
      "| Option | Accepted values | Default | Description |",
      "| --- | --- | --- | --- |",
    ];
    return [`## ${call}`, "", ...head, ...rowsOf(set, source, "")].join("\n");
  });
  const text = readFileSync(join(import.meta.dirname, "options-introduction.md"), "utf8");
  // Its links work where it is stored, and must work in the page's folder too.
  const introduction = text.replaceAll("(../../../docs/reference/", "(");
  return `${introduction}
${chapters.join("\n\n")}

## All calls of log.admin()

${summaryOf(ADMIN_OPTIONS)}

## All calls of log.access()

${summaryOf(ACCESS_OPTIONS)}
`;
}

/** One row for each call of a class, with the options of its last argument. */
function summaryOf(sets: Readonly<Record<string, OptionSet>>): string {
  const rows = Object.entries(sets).map(([call, { rules }]) => {
    const names = Object.keys(rules).filter((name) => !Object.hasOwn(DRY_RUN_RULES, name));
    const dryRun = Object.hasOwn(rules, "dryRun") ? "yes" : "no";
    return `| \`${call}\` | ${names.map((name) => `\`${name}\``).join(", ")} | ${dryRun} |`;
  });
  return ["| Call | Options | Dry run |", "| --- | --- | --- |", ...rows].join("\n");
}

/**
 * A file from its first type of options on, or from the type after "#": what stands before has
 * members of the same names.
 */
function typesOf(place: string): string {
  const [file = "", type = String.raw`\w+Options|NewTopic|QueueSettings`] = place.split("#");
  const text = readFileSync(join(import.meta.dirname, "../src", file), "utf8");
  return text.slice(text.search(new RegExp(String.raw`interface (?:${type})\b`)));
}

function rowsOf(set: OptionSet, source: string, prefix: string): readonly string[] {
  return Object.entries(set.rules).flatMap(([name, { kind, isRequired, parts }]) => {
    const { meaning, standard } = docOf(source, name);
    const byDefault = isRequired === true ? "required" : standard;
    const cells = [`\`${prefix}${name}\``, kind.allowed, byDefault, meaning];
    const row = `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
    if (parts === undefined) return [row];
    // The call itself may have an option of the same name as one inside this object.
    const ownType = source.search(new RegExp(`interface ${name}Options\\b`, "i"));
    return [row, ...rowsOf(parts, source.slice(Math.max(0, ownType)) + source, `${name}.`)];
  });
}

/** What the comment of an option says, and its sentence about the default. */
function docOf(
  source: string,
  name: string,
): { readonly meaning: string; readonly standard: string } {
  const member = `/\\*\\*((?:(?!\\*/)[^])*)\\*/\\n  readonly ${name}\\??:\\s(?!never)`;
  const comment = new RegExp(member).exec(source)?.[1];
  if (comment === undefined) throw new Error(`no comment says what ${name} is`);
  const text = comment.replaceAll(/\s*\n\s*\*?\s?/g, " ").trim();
  const sentence = /(?:^| )Default:? (.+?)\.(?= ["A-Z]|$)/.exec(text);
  const meaning = sentence === null ? text : text.replace(sentence[0], "").trim();
  if (meaning === "") throw new Error(`the comment of ${name} says its default alone`);
  return { meaning, standard: sentence?.[1] ?? "none" };
}
