import { whole } from "./setting-types.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;
const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;

/** Limits on what clients and peers can make a broker hold or do. */
export const limitSettings = {
  "max.connections": whole(1, 100_000)
    .default(1000)
    .describe("Concurrent connections per client port."),
  "max.connections.per.ip": whole(1, 100_000)
    .default(256)
    .describe("Concurrent connections per client port from one address."),
  "connection.handshake.timeout.ms": whole(10, 600_000)
    .default(5 * SECOND_MS)
    .describe("Time for a client's TLS handshake, and again for its HTTP/2 settings."),
  "connections.max.idle.ms": whole(100, DAY_MS)
    .default(600 * SECOND_MS)
    .describe("Time without a call after which a client's connection is closed."),
  "connection.max.age.ms": whole(0, 7 * DAY_MS)
    .default(DAY_MS)
    .describe(
      "Age, varied by up to a tenth, at which a client's connection accepts no more calls. Its " +
        "streams end, and it is closed after its last answer, within 300 s. 0: no limit.",
    ),
  "connection.keepalive.interval.ms": whole(100, DAY_MS)
    .default(20 * SECOND_MS)
    .describe("Time without incoming data after which a client's connection gets a ping."),
  "connection.keepalive.timeout.ms": whole(100, DAY_MS)
    .default(20 * SECOND_MS)
    .describe(
      "Time to answer the ping, extended while data is on its way to the client. A connection " +
        "without any incoming data by then is closed.",
    ),
  "connection.max.streams": whole(1, 100_000)
    .default(128)
    .describe(
      "Concurrent calls and streams per connection. Further calls wait in the client; for further " +
        "streams the SDK opens another connection.",
    ),
  "connection.max.header.bytes": whole(KIB, MIB)
    .default(16 * KIB)
    .describe("Size of one call's headers, as HTTP/2 counts it."),
  "connection.max.bytes": whole(MIB, 16 * GIB)
    .default(32 * MIB)
    .describe(
      "Memory for one connection: incomplete requests, unread answers, subscriptions. At the " +
        "limit the broker sends nothing more and refuses incomplete requests.",
    ),
  "connections.max.bytes": whole(MIB, 64 * GIB)
    .default(256 * MIB)
    .describe("Memory for all connections together, counted in the same way."),
  "connection.stalled.timeout.ms": whole(100, DAY_MS)
    .default(60 * SECOND_MS)
    .describe(
      "Time in which a client must read one message of an answer or finish sending one; for " +
        "larger messages per MiB. Then its call is ended, and after one second already while " +
        "memory for connections is at its limit.",
    ),
  "socket.request.max.bytes": whole(64 * KIB, 512 * MIB)
    .default(16 * MIB + 64 * KIB)
    .describe("Largest message from a client; must be larger than max.message.bytes."),
  "produce.inflight.max.bytes": whole(MIB, 16 * GIB)
    .default(64 * MIB)
    .describe("Bytes of unanswered produce requests, all clients together."),
  "request.timeout.ms": whole(100, 600_000)
    .default(30 * SECOND_MS)
    .describe("Timeout of a client's request without its own timeout."),
  "metadata.max.topics": whole(1, 100_000)
    .default(1000)
    .describe("Topics in one metadata request."),
  "peer.max.handshakes": whole(1, 10_000)
    .default(64)
    .describe("Concurrent handshakes with other brokers."),
  "peer.handshake.timeout.ms": whole(10, 600_000)
    .default(2 * SECOND_MS)
    .describe("Time for another broker's TLS handshake, and again for its hello."),
  // A topic may raise max.message.bytes to 16 MiB at any time, and stored batches of that size must
  // still be replicated.
  "peer.message.max.bytes": whole(17 * MIB, 512 * MIB)
    .default(64 * MIB)
    .describe(
      "Largest message from another broker; must be larger than every topic's " +
        "max.message.bytes.",
    ),
  "http.max.connections": whole(1, 10_000)
    .default(256)
    .describe("Concurrent connections to the port for operators."),
} as const;
