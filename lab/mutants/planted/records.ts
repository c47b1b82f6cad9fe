import type { Mutant } from "../mutant.ts";

/** Bugs in the paths of writes, reads and retention. The level `all` finds most in a few seeds. */
export const PLANTED_IN_RECORDS: readonly Mutant[] = [
  {
    id: "a leader counts its own copy before the fsync",
    path: "packages/log/raft-host/src/io/ready-loop.ts",
    find: "if (work.write !== undefined) this.#batches.add(group, work.write, work.responses);",
    replace:
      'if (work.write?.isFollower === false) unblocked.push({ group, responses: work.responses.filter(({ type }) => type === "append-response") });\nif (work.write !== undefined) this.#batches.add(group, work.write, work.responses);',
  },
  {
    id: "a follower acknowledges before the fsync",
    path: "packages/log/raft-host/src/io/ready-loop.ts",
    find: "if (work.write !== undefined) this.#batches.add(group, work.write, work.responses);",
    replace:
      'if (work.write?.isFollower === true) unblocked.push({ group, responses: work.responses.filter(({ type }) => type === "append-response") });\nif (work.write !== undefined) this.#batches.add(group, work.write, work.responses);',
  },
  {
    id: "the write-ahead log reports a batch before its fsync",
    path: "packages/log/log-store/src/io/wal/wal-writer.ts",
    find: 'await this.#write(batch, "commit");',
    replace:
      'const written = this.#write(batch, "commit");\nfor (const complete of batch.completions.splice(0)) complete();\nawait written;',
  },
  {
    id: "a large append is not synced in its segment",
    path: "packages/log/log-store/src/io/groups/group-writer.ts",
    find: "for (const each of unrecorded) await each.sync();",
    replace: "",
  },
  {
    id: "a checkpoint does not sync the segments",
    path: "packages/log/log-store/src/io/groups/group-writer.ts",
    find: "await this.#segments.sync();",
    replace: "",
  },
  {
    id: "a retry is acknowledged while its first attempt is in flight",
    path: "packages/log/partition/src/io/appender.ts",
    find: "pending === undefined || pending.isAcknowledged",
    replace: "true",
  },
  {
    id: "a write returns its buffer before it ends",
    path: "packages/log/log-store/src/io/segments/segment.ts",
    find: "handle[method](encodeFrames(group, frames, memory), start),",
    replace:
      "[handle[method](encodeFrames(group, frames, memory), start), buffers.giveBack(memory)][0],",
  },
  {
    id: "a read returns its buffer before its message has left",
    path: "packages/server/gateways/src/grpc/methods/consume-call.ts",
    find: "stream.write(message, () => releaseAll(pushes));",
    replace: "stream.write(message, () => {});\nreleaseAll(pushes);",
  },
  {
    id: "a lookup by time keeps a view of a pooled buffer",
    path: "packages/log/log-store/src/io/groups/time-finder.ts",
    find: "new Uint8Array(frame.payload)",
    replace: "frame.payload",
  },
  {
    id: "a lookup by time passes a segment that ends at that time",
    path: "packages/log/log-store/src/io/groups/time-finder.ts",
    find: "times.maxTimestampMs < timestampMs",
    replace: "times.maxTimestampMs <= timestampMs",
  },
  {
    id: "a produce stream never counts an answered batch off",
    path: "packages/server/services/src/produce/produce-session.ts",
    find: "this.#inflightBytes -= bytes;",
    replace: "",
  },
  {
    id: "an answered batch keeps some of the broker's memory",
    path: "packages/server/services/src/produce/produce-service.ts",
    find: "release(share, bytes + APPEND_OBJECT_BYTES)",
    replace: "release(share, bytes)",
  },
  {
    id: "new credit does not wake a subscription",
    path: "packages/server/services/src/fetch/consume-session.ts",
    find: "if (!hadCredit) this.#enqueue(subscription);",
    replace: "",
  },
  {
    id: "retention deletes young records",
    path: "packages/log/partition/src/core/retention.ts",
    find: "now.wallMs - bornMs > policy.retentionMs",
    replace: "now.wallMs - bornMs > policy.retentionMs / 1000",
  },
  {
    id: "retention counts a segment's age from its creation",
    path: "packages/log/partition/src/core/retention.ts",
    find: "now.wallMs - bornMs >",
    replace: "now.wallMs - segment.createdMs >",
  },
  {
    id: "retention by size deletes one segment too many",
    path: "packages/log/partition/src/core/retention.ts",
    find: "&& sizeBytes >= policy",
    replace: "&& sizeBytes + segment.sizeBytes >= policy",
  },
  {
    id: "retention keeps the last records of a quiet topic",
    path: "packages/log/partition/src/io/parts/log-start.ts",
    find: "if (hasRecords && archive?.segments === undefined) this.propose(startOffset);",
    replace: "",
  },
  {
    id: "a quiet topic loses its records when their segment closes",
    path: "packages/log/partition/src/io/parts/log-start.ts",
    find: "this.propose(startOffset);",
    replace: "this.propose(this.#state.highWatermark);",
  },
  {
    id: "retention deletes only once in a leadership",
    path: "packages/log/partition/src/io/parts/log-start.ts",
    find: "this.#expiredOffset = offset;",
    replace: "this.#expiredOffset = Infinity;",
  },
];
