import { DELETED_TOPIC_LIMITS, PARTITIONS_PER_TOPIC_MAX } from "@stratalog/metadata";
import { BROKERS_MAX, PARTITIONS_MAX } from "@stratalog/metadata/testing";
import { SMALL_REQUEST_BYTES } from "@stratalog/protocol";
import { REQUEST_ELEMENTS_MAX } from "@stratalog/protocol/testing";
import type { OtherLimit } from "./limit.ts";

const COUNTS = "test/limits/cluster-counts.test.ts";
const LARGEST = "test/limits/largest-requests.test.ts";
const CLASSIC = "packages/cores/groups/src/core/classic/classic-group.test.ts";
const PAGES = "packages/server/gateways/src/http/http-listener.test.ts";

/** Limits without a setting that one request cannot try. Each names the test that proves it. */
export const OTHER_LIMITS: readonly OtherLimit[] = [
  {
    what: "[elements](#the-size-of-grpc-requests) of one gRPC request, or of one message of a stream",
    bound: REQUEST_ELEMENTS_MAX.toLocaleString("en-US"),
    beyond: "INVALID_REQUEST",
    proof: { file: LARGEST, claim: "at the bound on elements" },
  },
  {
    what: "gRPC request for a login, health or reflection, and one message of `Calls`",
    bound: `${SMALL_REQUEST_BYTES.toLocaleString("en-US")} bytes`,
    beyond: "INVALID_REQUEST",
    proof: { file: LARGEST, claim: "takes only small requests where it needs no login" },
  },
  {
    what: "unanswered unary requests above 32 KiB, on each port for clients",
    bound: "256 MiB, and a third of the heap once decoded",
    beyond: "THROTTLED",
    proof: { file: LARGEST, claim: "throttles those for which its heap is too small" },
  },
  {
    what: "partitions of a topic, and of a cluster",
    bound: [PARTITIONS_PER_TOPIC_MAX, PARTITIONS_MAX]
      .map((n) => n.toLocaleString("en-US"))
      .join(" and "),
    beyond: "INVALID_PARTITIONS",
    proof: {
      file: COUNTS,
      claim: "has topics of up to PARTITIONS_PER_TOPIC_MAX partitions, PARTITIONS_MAX together",
    },
  },
  {
    what: `partitions of [deleted topics](#deleted-topics) that existed for less than an hour and have less than ${DELETED_TOPIC_LIMITS.minorSizeBytes / 1024 ** 2} MiB`,
    bound: `${DELETED_TOPIC_LIMITS.minorPartitions}, besides those of the latest deletion`,
    beyond: "the smallest and shortest-lived ones are purged",
    proof: {
      file: "packages/cores/metadata/src/core/deleted-topics.test.ts",
      claim: "keeps a bounded number of minor topics",
    },
  },
  {
    what: "brokers of a cluster",
    bound: BROKERS_MAX.toLocaleString("en-US"),
    beyond: "INVALID_REQUEST",
    proof: { file: COUNTS, claim: "has up to BROKERS_MAX brokers" },
  },
  {
    what: "TLS handshakes at one time, on each port for clients",
    bound: "256",
    beyond: "new connections are closed at once",
    proof: {
      file: "packages/server/gateways/src/sockets/socket-acceptor.test.ts",
      claim: "turns one more away while HANDSHAKES_MAX have not ended",
    },
  },
  {
    what: "deadline of a unary call",
    bound: "300,000 ms",
    beyond: "the deadline is shortened to the limit",
    proof: {
      file: "packages/server/gateways/src/grpc/unary.test.ts",
      claim: "gives a call the time that its client names, up to CALL_TIMEOUT_MS_MAX",
    },
  },
  {
    what: "snapshot of the controller or of a group coordinator that is sent to a lagging replica",
    bound: "67,108,864 bytes",
    beyond: "the replica stays behind, and the leader logs it: delete unused topics or groups",
    proof: {
      file: "packages/log/raft-host/src/io/raft-host-snapshots.test.ts",
      claim: "tries once a minute to send a state above snapshotBytesMax, and says that it cannot",
    },
  },
  {
    what: "unspent credit of a consume stream, or of one subscription",
    bound: "67,108,864 bytes",
    beyond: "further credit is ignored",
    proof: {
      file: "packages/server/services/src/sessions.test.ts",
      claim: "has bounds on subscriptions and credit",
    },
  },
  {
    what: "reads waiting for decompression because their client lacks the codec",
    bound: "1,000",
    beyond: "THROTTLED",
    proof: {
      file: "packages/server/services/src/fetch/recoded-reads.test.ts",
      claim: "are refused when too many wait",
    },
  },
  {
    what: "commits in flight of one group session",
    bound: "64",
    beyond: "the session is not read until one is answered",
    proof: {
      file: "packages/server/gateways/src/grpc/group-calls.test.ts",
      claim: "reads no further while too many commits wait",
    },
  },
  {
    what: "members of a Kafka group that uses the classic protocol",
    bound: "1,000",
    beyond: "GROUP_MAX_SIZE_REACHED",
    proof: { file: CLASSIC, claim: "is refused in a full group" },
  },
  {
    what: "bytes that a classic group's members exchange, in each direction",
    bound: "12,582,912",
    beyond: "GROUP_MAX_SIZE_REACHED",
    proof: { file: CLASSIC, claim: "may send each other so many bytes, and no more" },
  },
  {
    what: "protocols that a member of a classic group offers",
    bound: "16",
    beyond: "INVALID_REQUEST",
    proof: {
      file: CLASSIC,
      claim: "offers at most 16 protocols, and has names of at most 255 characters",
    },
  },
  {
    what: "partitions in the fetch session of a Kafka client",
    bound: "10,000",
    beyond: "the client fetches without a session",
    proof: {
      file: "packages/server/gateways/src/kafka/records/fetch-handler.test.ts",
      claim: "has no session of more than 10,000 partitions",
    },
  },
  {
    what: "partitions that a share consumer fetches from one broker",
    bound: "10,000",
    beyond: "INVALID_REQUEST",
    proof: {
      file: "packages/server/gateways/src/kafka/share/share-record-handlers.test.ts",
      claim: "has no session of more than 10,000 partitions",
    },
  },
  {
    what: "topics of a share consumer, and characters of its member id",
    bound: "1,000 and 64",
    beyond: "INVALID_REQUEST",
    proof: {
      file: "packages/server/gateways/src/kafka/share/share-group-handlers.test.ts",
      claim: "is refused for a malformed heartbeat",
    },
  },
  {
    what: "share consumers that one broker coordinates, each counted once for every topic",
    bound: "100,000",
    beyond: "GROUP_MAX_SIZE_REACHED",
    proof: {
      file: "packages/server/services/src/share/share-members.test.ts",
      claim: "keeps SHARE_SUBSCRIPTIONS_MAX subscriptions",
    },
  },
  {
    what: "regular expression of topics in a subscription of a Kafka client",
    bound: "1,000 characters",
    beyond: "INVALID_REGULAR_EXPRESSION",
    proof: {
      file: "packages/server/coordinators/src/groups/topic-pattern.test.ts",
      claim: "only what ends in time is a pattern",
    },
  },
  {
    what: "headers of a request to the HTTP port",
    bound: "32,768 bytes",
    beyond: "status 431",
    proof: {
      file: PAGES,
      claim: "takes headers of HEADER_BYTES_MAX and none of more",
    },
  },
  {
    what: "time for a request to the HTTP port to arrive",
    bound: "5,000 ms",
    beyond: "the connection is closed",
    proof: { file: PAGES, claim: "gives a request its time to come, and no more" },
  },
  accessLimit("users of a cluster", "10,000"),
  accessLimit("permissions of a user", "1,000"),
  accessLimit("tokens of a user", "20"),
  accessLimit("permissions and tokens of all users", "100,000"),
  accessLimit(
    "unfinished password authentications on one broker",
    "10,000",
    "the oldest gets AUTHENTICATION_FAILED and must start again",
  ),
];

function accessLimit(what: string, bound: string, beyond = "INVALID_REQUEST"): OtherLimit {
  const proof = { file: "test/limits/access-counts.test.ts", claim: `"${what}: ${bound}"` };
  return { what, bound, beyond, proof };
}
