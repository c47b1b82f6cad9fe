import { whole } from "./setting-types.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;
const SECOND_MS = 1000;
const DAY_MS = 86_400 * SECOND_MS;

/** Limits on what clients and peers can make a broker hold or do. */
export const limitSettings = {
  "max.connections": whole(1, 100_000)
    .default(10_000)
    .describe(
      "The maximum number of connections on each client port. A low open-file limit of the " +
        "process allows fewer.",
    ),
  "max.connections.per.ip": whole(1, 100_000)
    .default(5000)
    .describe("The maximum number of connections from one IP address on each client port."),
  "connection.handshake.timeout.ms": whole(10, 600_000)
    .default(5 * SECOND_MS)
    .describe(
      "How long a client has to complete the TLS handshake. It gets the same time again to " +
        "send its HTTP/2 settings.",
    ),
  "connections.max.idle.ms": whole(100, DAY_MS)
    .default(600 * SECOND_MS)
    .describe("How long a client connection may go without a call before it is closed."),
  "connection.max.age.ms": whole(0, 7 * DAY_MS)
    .default(DAY_MS)
    .describe(
      "The age at which a client connection stops accepting calls, with up to 10% jitter. " +
        "Its streams end, and it closes after its last response, within 300 seconds. 0 means " +
        "no limit.",
    ),
  "connection.keepalive.interval.ms": whole(100, DAY_MS)
    .default(20 * SECOND_MS)
    .describe("How long a client connection may be silent before the broker pings it."),
  "connection.keepalive.timeout.ms": whole(100, DAY_MS)
    .default(20 * SECOND_MS)
    .describe(
      "How long a client has to respond to a ping before its connection is closed. Any " +
        "incoming data counts as a response. The time is extended while data is being sent to " +
        "the client. A client gets the same time to close its side of a connection that has ended.",
    ),
  "connection.max.streams": whole(1, 100_000)
    .default(128)
    .describe(
      "The maximum number of concurrent calls and streams on one connection. Further calls " +
        "wait in the client. For further streams, the SDK opens another connection.",
    ),
  "connection.max.header.bytes": whole(KIB, MIB)
    .default(16 * KIB)
    .describe("The maximum size of one call's headers, as HTTP/2 counts it."),
  "connection.max.bytes": whole(MIB, 16 * GIB)
    .default(32 * MIB)
    .describe(
      "The memory that one connection may use for incomplete requests, unread responses and " +
        "subscriptions. At the limit, the broker stops sending and refuses incomplete " +
        "requests.",
    ),
  "connections.max.bytes": whole(MIB, 64 * GIB)
    .default(256 * MIB)
    .describe(
      "The memory that all connections together may use, counted like connection.max.bytes.",
    ),
  "connection.stalled.timeout.ms": whole(100, DAY_MS)
    .default(60 * SECOND_MS)
    .describe(
      "How long a client may take to read or send one message, or each MiB of a larger " +
        "message, before its call is ended. While connection memory is at its limit, the time " +
        "drops to one second.",
    ),
  "socket.request.max.bytes": whole(64 * KIB, 512 * MIB)
    .default(16 * MIB + 64 * KIB)
    .describe(
      "The maximum size of a message from a client. It must be larger than max.message.bytes.",
    ),
  "produce.inflight.max.bytes": whole(MIB, 16 * GIB)
    .default(64 * MIB)
    .describe(
      "The memory of unanswered batches at which the broker pauses its producers. Batches " +
        "that wait for a crowded or stuck partition may take more.",
    ),
  "request.timeout.ms": whole(100, 600_000)
    .default(30 * SECOND_MS)
    .describe("The timeout for client requests that do not set their own."),
  "metadata.max.topics": whole(1, 100_000)
    .default(1000)
    .describe("The maximum number of topics in one metadata request."),
  "peer.max.handshakes": whole(1, 10_000)
    .default(64)
    .describe("The maximum number of concurrent handshakes with other brokers."),
  "peer.handshake.timeout.ms": whole(10, 600_000)
    .default(2 * SECOND_MS)
    .describe(
      "How long another broker has to complete the TLS handshake. It gets the same time " +
        "again to send its hello message.",
    ),
  // A topic may raise max.message.bytes to 16 MiB at any time, and stored batches of that size must
  // still be replicated.
  "peer.message.max.bytes": whole(17 * MIB, 512 * MIB)
    .default(64 * MIB)
    .describe(
      "The maximum size of a message from another broker. It must be larger than every " +
        "topic's max.message.bytes.",
    ),
  "http.max.connections": whole(1, 10_000)
    .default(256)
    .describe("The maximum number of connections to the HTTP port."),
} as const;
