import { configReference } from "@stratalog/broker";
import { CLIENT_ROWS } from "./client-rows.ts";
import { CONFIGURED_LIMITS } from "./configured-limits.ts";
import { FIXED_LIMITS } from "./fixed-limits.ts";
import { OTHER_LIMITS } from "./other-limits.ts";
import { QUEUE_ROWS } from "./queue-rows.ts";
import { TRANSACTION_ROWS } from "./transaction-rows.ts";

/** A setting as the schema has it. */
export interface Setting {
  readonly name: string;
  readonly defaultValue: string;
}

const INTRODUCTION = `# Limits

What bounds clients and other brokers, and what happens beyond. A broker at a limit goes on serving
all others. A test holds every row to its edge. Generated from the schema and those tests by
\`npx vitest run test/limits/page.test.ts -u\`.
`;

const CLIENT_NOTES = `The number of producers, queues and event streams of a client has no limit. Each worker, reader and
group member has one HTTP/2 stream to every broker that it uses, and the client opens a further
connection for every \`connection.max.streams\` of a kind. A thousand workers therefore take 8 of the
connections that \`max.connections.per.ip\` allows. If a broker closes a connection for that limit,
the client logs that it waits for the broker and keeps trying; the broker's log names the limit.

Memory is bounded for each part, and not for the client as a whole: \`maxBufferBytes\` for a
producer, and \`bufferBytes\` for a reader. Lower them if many parts may have a backlog at once.
`;

const NOTES = `## Many partitions

A broker handles all partitions that get records at one moment in one turn of its event loop. A
record to each of 10,000 idle partitions at once can stall it long enough to start elections:
spread such writes over some seconds, or raise \`raft.election.ms\`.
[Performance](performance.md#many-partitions-and-topics) has what many partitions cost.

## Without a bound of its own

* A topic's [archive](../operations/tiered-storage.md): a broker's memory does not grow with it. What waits for the store is bounded by the disk.
* Keys and headers in a batch: \`max.message.bytes\` bounds them together. A broker stores a batch
  without reading its records, unless its topic is compacted or bounds timestamps, or its header
  lacks the largest timestamp. A queue reads them after they are stored.
* The size of a batch after decompression is bounded by its reader: the SDK stops at 64 MiB with
  MESSAGE_TOO_LARGE, \`Fetch\` at 16 MiB. A topic that is compacted or bounds timestamps refuses
  more than 64 MiB. For that, and for too many records, Kafka's clients get RECORD_LIST_TOO_LARGE,
  because Java's would send the batch again after MESSAGE_TOO_LARGE.
* Frames without a call (resets, settings, pings, what breaks HTTP/2's rules): Node's HTTP/2 bounds
  them, without a setting.
`;

/** Settings of a broker by name, read from their reference. */
export function settings(): ReadonlyMap<string, Setting> {
  const rows = configReference().split("\n").slice(2);
  return new Map(
    rows.map((row) => {
      const cells = row.slice(2, -2).split(" | ");
      const [name = "", , defaultValue = ""] = cells;
      const bare = name.replaceAll("`", "");
      return [bare, { name: bare, defaultValue }];
    }),
  );
}

function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [headings, headings.map(() => "---"), ...rows];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** A number as people read it, with its unit. */
function quantity(bound: number, unit: string | undefined): string {
  const grouped = bound.toLocaleString("en-US");
  return unit === undefined ? grouped : `${grouped} ${unit}`;
}

/** docs/reference/limits.md, whole. */
export function limitsPage(): string {
  const known = settings();
  const configured = CONFIGURED_LIMITS.map(({ setting, beyond }) => {
    const { defaultValue = "" } = known.get(setting) ?? {};
    const grouped = /^\d+$/.test(defaultValue)
      ? quantity(Number(defaultValue), undefined)
      : defaultValue;
    return [`\`${setting}\``, grouped, beyond];
  });
  const fixed = FIXED_LIMITS.map(({ what, bound, unit, code }) => [
    what,
    quantity(bound, unit),
    code,
  ]);
  const others = OTHER_LIMITS.map(({ what, bound, beyond }) => [what, bound, beyond]);
  const clients = CLIENT_ROWS.map(({ what, bound, beyond }) => [what, bound, beyond]);
  const queues = QUEUE_ROWS.map(({ what, bound, beyond }) => [what, bound, beyond]);
  const transactions = TRANSACTION_ROWS.map(({ what, bound, beyond }) => [what, bound, beyond]);
  return `${INTRODUCTION}
## With a setting

The [configuration reference](settings.md) has the meaning and range of each.

${table(["setting", "default", "beyond it"], configured)}

## Fixed

${table(["what", "most", "beyond it"], [...fixed, ...others])}

## One client

${table(["what", "most", "beyond it"], clients)}

${CLIENT_NOTES}
## Queues

${table(["what", "most", "beyond it"], queues)}

## Transactions

${table(["what", "most", "beyond it"], transactions)}

${NOTES}`;
}
