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

This page lists the limits that a broker and the SDK enforce, and what happens when you exceed one.
A broker that limits one client keeps serving all others. Every limit has a test that reaches it,
and \`npm run docs\` generates this page from those tests and from the settings' schema.
`;

const CLIENT_NOTES = `A client can have any number of producers, queues and event streams. Each worker, reader and group
member keeps one HTTP/2 stream open to every broker that it uses. The client opens another
connection whenever one kind of stream reaches \`connection.max.streams\`, so a thousand workers use 8
of the connections that \`max.connections.per.ip\` allows. If a broker refuses a connection because of
that limit, the client keeps trying. Its errors, its log and the broker's log name the limit.

The long polls of \`queue.wait\` and \`queue.result\` have connections of their own too, so they delay
no other call. If a broker refuses such a connection, they take turns as they do beyond their limit.

Memory is limited for each producer by \`maxBufferBytes\`, and for each reader by \`bufferBytes\`. There
is no limit for the client as a whole, so lower these options if many producers or readers may have
a backlog at the same time.
`;

const NOTES = `## Many partitions

A broker handles all partitions that receive records at the same moment in one event-loop iteration.
Writing to 10,000 idle partitions at once can stall it for long enough to start elections. Spread
such writes over a few seconds, or raise \`raft.election.ms\`.
[Performance](performance.md#many-partitions-and-topics) shows what many partitions cost.

## Deleted topics

A deleted topic [can be restored](../guides/administration.md#restoring-a-deleted-topic) for 24
hours. Time in which the brokers are down does not count. The controller logs \`purged deleted
topic\` with the reason, and purges a topic early in these cases:

- Small, short-lived topics exceed their limit in the table above. Only such topics are purged,
  so a test suite leaves at most 200 partitions and its last topic, however many it deletes.
- The cluster reaches its limit of partitions or schedules. A deleted topic never causes a
  refusal.
- A broker's free space falls below twice \`disk.reserve.bytes\` plus a tenth of its logs and free
  space. If all deleted topics together cannot make up for that, those that would free less than
  1% of the missing space stay.
- An erasure in the topic cannot finish, because of an unfinished job, paused uploads, damage or a
  pass that keeps failing. The topic goes an hour before the erasure's deadline, but no sooner than an
  hour after its deletion. For an \`erasure.ms\` below four hours, both times are a quarter of it.
- It holds the snapshots of an event topic that gets erasure, because no erasure would reach them.
- A partition of the topic has lost its majority for good, or cannot leave a decommissioned
  broker.

Where there is a choice, topics go in the order of their size times their lifetime, lowest first.

The backup of a topic that is purged, or deleted with \`--now\`, stays for \`remote.delete.delay.ms\`.
If it has records of an unfinished erasure, the whole backup goes an hour before that erasure's
deadline at the latest, or after three quarters of a deadline below four hours. If no replica of a
partition answered at the deletion, it stays for at most a quarter of \`erasure.ms\` from then on.

## Racks

The brokers assign a group's partitions without regard to its members' racks (KIP-881). With more
racks than replicas, a member may get a partition that has no replica in its rack, and then reads it
from the leader.

## The size of gRPC requests

A broker checks a call's login before it decompresses or decodes more than 32 KiB of it. It then
counts the request's elements. A number, a text or a byte string in a list is one element, and a
nested message is one for each field of its type. A record in \`Produce\` therefore counts as five,
and each header as two. A record batch is one value, however many records it has.

## The size of gRPC responses

Most gRPC libraries refuse a response above 4 MiB by default. \`Fetch\`, \`Read\`, \`Take\` and \`PeekJobs\`
stay below that size, however well the records were compressed, and leave the rest for the next
call. Raise your library's limit only in these cases:

- A single record is larger. It is returned alone.
- You set \`max_bytes\` above 4 MiB, or ask for \`whole_batches\`.
- The jobs of one queue's schedules approach 4 MiB together. \`ListSchedules\` returns them all, unless
  you set \`without_jobs\`.

## What has no limit of its own

**Tiered storage.** A topic's [archive](../operations/tiered-storage.md) can have any size, and a
broker's memory does not grow with it. Only the disk limits how many records can wait for upload.

**Keys and headers in a batch.** \`max.message.bytes\` limits the batch as a whole. A broker stores a
batch without reading its records, unless the topic is compacted or restricts timestamps, or the
batch's header lacks the largest timestamp. Queues, key indexes and deduplication read the records
too.

**The size of a batch after decompression.** Each reader has its own limit. The SDK stops at
64 MiB with MESSAGE_TOO_LARGE, and \`Fetch\` at 16 MiB. A topic that is compacted or restricts
timestamps refuses more than 64 MiB. In that case, and for a batch with too many records, Kafka's
clients get RECORD_LIST_TOO_LARGE, because the Java client would resend the batch after
MESSAGE_TOO_LARGE.

**HTTP/2 frames outside a call.** Node's HTTP/2 implementation limits resets, settings, pings and
invalid frames. There is no setting for that.
`;

const HEADINGS = ["What", "Limit", "When it is exceeded"];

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
## Configurable limits

The [settings reference](settings.md) gives the meaning and the allowed range of each setting.

${table(["Setting", "Default", "When it is exceeded"], configured)}

## Fixed limits

${table(HEADINGS, [...fixed, ...others])}

## One client

${table(HEADINGS, clients)}

${CLIENT_NOTES}
## Queues

\`entries\`, \`look-ahead\`, \`locks\` and \`hold\` are the names that a queue's status uses for the
limits that it has reached. An entry is a run of consecutive jobs in the same state, or a single job
that has its own due time or has failed. At the limit on entries, jobs that are due are still handed
out, unless failed jobs take up a further 5 %. Close to that limit, delayed jobs share entries,
which makes room for as many jobs again.

Jobs share an entry only if they have the same attempts and backoff. An entry with such settings of
its own counts as 4/3, and so do up to 255 entries around it. Close to the limit, a delayed job may
be listed without these settings until it is due.

${table(HEADINGS, queues)}

## Transactions

${table(HEADINGS, transactions)}

${NOTES}`;
}
