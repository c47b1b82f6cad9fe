import type { OtherLimit } from "./limit.ts";

const STREAMS = "test/features/lifecycle/stream-limits.test.ts";
const POLLS = "packages/client/src/grpc/long-polls.test.ts";
const PER_BROKER = "4,096, which is 32 times `connection.max.streams`";
const REFUSED = "INVALID_REQUEST at once, with the subcode `too-many-streams`";

/** Limits of one client of the SDK. */
export const CLIENT_ROWS: readonly OtherLimit[] = [
  {
    what: "workers and job loops that use one broker",
    bound: PER_BROKER,
    beyond: REFUSED,
    proof: { file: STREAMS, claim: "serves workers up to the limit, refuses one more" },
  },
  {
    what: "consumers, replays and follows that read from one broker",
    bound: PER_BROKER,
    beyond: REFUSED,
    proof: { file: STREAMS, claim: "serves readers up to the limit, and refuses one more" },
  },
  {
    what: "group members that one broker coordinates",
    bound: PER_BROKER,
    beyond: REFUSED,
    proof: { file: STREAMS, claim: "serves group members up to the limit, and refuses one more" },
  },
  {
    what: "long polls to one broker; all waits for jobs in one partition of a queue share one",
    bound: PER_BROKER,
    beyond: "further ones take turns on the connection for other calls, and may answer later",
    proof: { file: POLLS, claim: "are answered beyond the limit of their connections" },
  },
  {
    what: "produce streams to one broker",
    bound: "100",
    beyond: "further producers share them",
    proof: { file: STREAMS, claim: "has no limit for producers" },
  },
  {
    what: "reads of one kind in flight to one broker, such as look-ups of a coordinator",
    bound: "100",
    beyond: "they wait in line, for at most `requestTimeoutMs`",
    proof: {
      file: "packages/client/src/grpc/call-limiter.test.ts",
      claim: "are all answered, although the last waits for many times its timeout",
    },
  },
  {
    what: "producer ids that a partition remembers, of all clients",
    bound: "10,000",
    beyond: "the least recently used is forgotten, and its retry of a batch could be stored twice",
    proof: {
      file: "packages/log/partition/src/core/producer-table.test.ts",
      claim: "forgets the least recently used producer above its limit",
    },
  },
  {
    what: "producer ids that a broker remembers, counted once for each replica",
    bound: "500,000",
    beyond:
      "replicas with more than an equal share forget producers after an hour of silence instead of a day",
    proof: {
      file: "packages/log/partition/src/io/maintenance.test.ts",
      claim: "is forgotten after an hour when its broker and its partition have too many",
    },
  },
];
