import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { OptionSet } from "../src/core/options/option-check.ts";
import { CONNECT_OPTIONS } from "../src/grpc/connect.ts";
import { NEW_TOPIC_OPTIONS } from "../src/io/admin/new-topic-options.ts";
import { CONSUMER_OPTIONS } from "../src/io/consume/consumer-options.ts";
import { RUN_OPTIONS } from "../src/io/consume/run-options.ts";
import { MATERIALIZE_OPTIONS } from "../src/io/materialize/materialize-options.ts";
import { PRODUCER_OPTIONS } from "../src/io/producer/producer-options.ts";
import { NEW_QUEUE_OPTIONS } from "../src/io/queue/queue-admin.ts";
import { QUEUE_OPTIONS } from "../src/io/queue/queue-options.ts";
import { WORK_OPTIONS } from "../src/io/queue/work-options.ts";
import { REPLAY_OPTIONS } from "../src/io/replay/replay-options.ts";
import {
  APPEND_OPTIONS,
  FOLLOW_OPTIONS,
  READ_OPTIONS,
  STREAM_OPTIONS,
  UPDATE_OPTIONS,
} from "../src/io/stream/stream-options.ts";
import { TRANSFORM_OPTIONS } from "../src/io/transaction/transform-options.ts";

const STREAM = "io/stream/stream-types.ts";
const WAIT = "io/producer/producer-requests.ts";

/** Calls, their options, and the files whose types say what each option means. */
const CALLS: readonly (readonly [call: string, set: OptionSet, files: readonly string[]])[] = [
  [
    "connect(options)",
    CONNECT_OPTIONS,
    ["grpc/connect.ts", "io/stratalog.ts", "io/auth/client-auth.ts"],
  ],
  ["log.producer(options)", PRODUCER_OPTIONS, ["io/producer/producer-options.ts"]],
  ["log.consumer(options)", CONSUMER_OPTIONS, ["io/consume/consumer-options.ts"]],
  ["consumer.run(options)", RUN_OPTIONS, ["io/consume/run-options.ts"]],
  [
    "consumer.transform(options)",
    TRANSFORM_OPTIONS,
    ["io/transaction/transform-options.ts", "io/consume/run-options.ts"],
  ],
  ["log.replay(options)", REPLAY_OPTIONS, ["io/replay/replay-options.ts"]],
  [
    "log.materialize(options)",
    MATERIALIZE_OPTIONS,
    ["io/materialize/materialize-options.ts", "io/replay/replay-options.ts"],
  ],
  ["log.admin().createTopic(options)", NEW_TOPIC_OPTIONS, ["io/admin/admin-types.ts"]],
  ["log.admin().createQueue(options)", NEW_QUEUE_OPTIONS, ["io/queue/queue-types.ts"]],
  ["log.queue(options)", QUEUE_OPTIONS, ["io/queue/queue-options.ts"]],
  ["queue.work(options)", WORK_OPTIONS, ["io/queue/work-options.ts"]],
  ["log.stream(options)", STREAM_OPTIONS, [STREAM]],
  ["stream.read(key, options)", READ_OPTIONS, [`${STREAM}#ReadOptions`, WAIT]],
  ["stream.append(key, events, options)", APPEND_OPTIONS, [`${STREAM}#WriteOptions`, WAIT]],
  ["stream.update(key, options)", UPDATE_OPTIONS, [`${STREAM}#WriteOptions`, WAIT]],
  ["stream.follow(options)", FOLLOW_OPTIONS, [`${STREAM}#FollowOptions`, WAIT]],
];

/** The page with every option, whole: rules say what each may be, the types what it means. */
export function optionsPage(): string {
  const chapters = CALLS.map(([call, set, files]) => {
    const source = files.map(typesOf).join("\n");
    const head = ["| option | it may be | default | meaning |", "| --- | --- | --- | --- |"];
    return [`## ${call}`, "", ...head, ...rowsOf(set, source, "")].join("\n");
  });
  return `# Options of the SDK

Made from the types by \`npm run docs:options\`. A value of another kind, and a misspelt name, end the call with INVALID_CONFIG or
INVALID_REQUEST. A value with one evident meaning, such as \`"5"\` for a number, is converted with one warning; a name that means
nothing here is ignored with one. Null counts as left out.

${chapters.join("\n\n")}
`;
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
    return [row, ...(parts === undefined ? [] : rowsOf(parts, source, `${name}.`))];
  });
}

/** What the comment of an option says, and its sentence about the default. */
function docOf(
  source: string,
  name: string,
): { readonly meaning: string; readonly standard: string } {
  const member = `/\\*\\*((?:(?!\\*/)[^])*)\\*/\\n  readonly ${name}\\??: (?!never)`;
  const comment = new RegExp(member).exec(source)?.[1];
  if (comment === undefined) throw new Error(`no comment says what ${name} is`);
  const text = comment.replaceAll(/\s*\n\s*\*?\s?/g, " ").trim();
  const sentence = /(?:^| )Default:? (.+?)\.(?= ["A-Z]|$)/.exec(text);
  const meaning = sentence === null ? text : text.replace(sentence[0], "").trim();
  if (meaning === "") throw new Error(`the comment of ${name} says its default alone`);
  return { meaning, standard: sentence?.[1] ?? "none" };
}
