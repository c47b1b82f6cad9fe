/** A page of the API reference. */
export interface ApiSubject {
  /** The page's file name without `.md`. */
  readonly name: string;
  readonly title: string;
  readonly summary: string;
  /** Its guide, relative to docs/. */
  readonly guide: string;
  /** Matches "path#Name" of its declarations, with the path relative to packages/. */
  readonly declarations: RegExp;
}

/** The pages in reading order. A declaration goes to the first page that matches it. */
export const API_SUBJECTS: readonly ApiSubject[] = [
  {
    name: "client",
    title: "Client",
    summary: "Connecting to a cluster, authentication, TLS and telemetry.",
    guide: "guides/connecting.md",
    declarations:
      /^client\/src\/(?:grpc\/|ports\/|opentelemetry\/|connection\/(?:auth\/|telemetry)|api\/(?:stratalog|connect))/,
  },
  {
    name: "producing",
    title: "Producing",
    summary: "Producers, the records that they send, and their results.",
    guide: "guides/producing.md",
    declarations:
      /\/produce\/(?!core\/)|#Producer$|\/send-result|\/public-time|^formats\/record-batch\/|#Acks$/,
  },
  {
    name: "consuming",
    title: "Consuming",
    summary: "Consumers, consumer groups, record handlers and dead-letter queues.",
    guide: "guides/consuming.md",
    declarations:
      /\/groups\/[\w-]+\.ts|#(?:Consumer|BatchOptions)$|\/core\/(?:consumed-|dead-letter|topic-partition)/,
  },
  {
    name: "replaying",
    title: "Replaying",
    summary: "Replays, materialized views, projections and their stores.",
    guide: "guides/replaying.md",
    declarations: /^client\/src\/(?:replay|views|level|projections|postgres)\/|\/core\/written/,
  },
  {
    name: "queues",
    title: "Queues",
    summary: "Job queues, jobs and workers.",
    guide: "guides/queues.md",
    declarations: /^client\/src\/queues\//,
  },
  {
    name: "transactions",
    title: "Transactions",
    summary: "Transactions and exactly-once processing.",
    guide: "guides/transactions.md",
    declarations: /^client\/src\/transactions\//,
  },
  {
    name: "streams",
    title: "Event streams",
    summary: "The events of one key, with optimistic concurrency.",
    guide: "guides/event-sourcing.md",
    declarations: /\/streams\//,
  },
  {
    name: "serdes",
    title: "Serdes",
    summary: "Serializers and deserializers for keys and values.",
    guide: "guides/serdes.md",
    declarations: /\/core\/serdes\//,
  },
  {
    name: "access",
    title: "Access control",
    summary: "Users, permissions, tokens and quotas.",
    guide: "operations/access-control.md",
    declarations: /\/src\/access\/|^cores\/access\//,
  },
  {
    name: "admin",
    title: "Administration",
    summary: "The `Admin` class, which manages topics, groups, queues and the cluster.",
    guide: "guides/administration.md",
    declarations: /#Admin$/,
  },
  {
    name: "admin-types",
    title: "Administration types",
    summary: "The options and results of the `Admin` methods.",
    guide: "guides/administration.md",
    declarations: /\/admin\/|\/core\/(?:offset-reset|options\/)/,
  },
  {
    name: "fetch",
    title: "HTTP client",
    summary: "`@stratalog/client/fetch`, the client of the HTTP gateway for Workers and functions.",
    guide: "guides/http.md",
    declarations: /^client\/src\/http\//,
  },
  {
    name: "errors",
    title: "Errors",
    summary: "The error classes and their codes.",
    guide: "operations/troubleshooting.md",
    declarations: /error[\w-]*\.ts#/,
  },
  {
    name: "testing",
    title: "Testing",
    summary: "The in-process test cluster of `@stratalog/testing`.",
    guide: "guides/testing.md",
    declarations: /^testing\//,
  },
];
