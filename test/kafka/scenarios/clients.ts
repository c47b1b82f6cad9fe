import { join } from "node:path";

/** A client of Kafka, and the program that runs it as ../clients/README.md describes. */
export interface KafkaClient {
  readonly name: string;
  readonly command: readonly string[];
  /** Every codec that it has. */
  readonly codecs: readonly string[];
  /** Whether its partitioner places keys elsewhere than Kafka's Java client. */
  readonly hasOwnPartitioner?: boolean;
  /** Whether it shows an empty key or value as a missing one. */
  readonly readsEmptyAsNull?: boolean;
  /** Whether members go on for a moment with partitions that a rebalance has taken from them. */
  readonly rereadsInGroups?: boolean;
  /** Whether a consumer ends with an error when a broker that it fetches from stays away. */
  readonly failsWithItsBroker?: boolean;
  /** Whether it shows the markers of transactions as records. */
  readonly showsMarkers?: boolean;
  /** Whether its program lacks the command `transact`. */
  readonly onlyReadsTransactions?: boolean;
}

const CLIENTS = "test/kafka/clients";

/** kafkajs, which also writes transactions for the programs that only read them. */
export const KAFKAJS: KafkaClient = {
  name: "kafkajs",
  command: [process.execPath, `${CLIENTS}/kafkajs/client.mjs`],
  codecs: ["none", "gzip", "snappy", "lz4", "zstd"],
};

/** Clients that need nothing but Node. */
export const NODE_CLIENTS: readonly KafkaClient[] = [
  KAFKAJS,
  {
    name: "platformatic",
    command: [process.execPath, `${CLIENTS}/platformatic/client.mjs`],
    codecs: ["none", "gzip", "snappy", "lz4"],
    rereadsInGroups: true,
    failsWithItsBroker: true,
  },
];

const ALL_CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];

/** Clients for Python, run by a Python that has them. */
export function pythonClients(python: string): readonly KafkaClient[] {
  return ["confluent", "aiokafka", "kafka_python"].map((name) => ({
    name,
    command: [python, `${CLIENTS}/python/${name}_client.py`],
    codecs: ALL_CODECS,
  }));
}

/** Clients for Go, as built programs. */
export function goClients(directory: string): readonly KafkaClient[] {
  return [
    { name: "franz", command: [`${directory}/franz`], codecs: ALL_CODECS },
    {
      name: "sarama",
      command: [`${directory}/sarama`],
      codecs: ALL_CODECS,
      hasOwnPartitioner: true,
    },
    {
      name: "kafkago",
      command: [`${directory}/kafkago`],
      codecs: ALL_CODECS,
      readsEmptyAsNull: true,
      showsMarkers: true,
      onlyReadsTransactions: true,
    },
  ];
}

/** Versions of Kafka's Java client, each in the folder of its classes and jars. */
export function javaClients(folders: ReadonlyMap<string, string>): readonly KafkaClient[] {
  return [...folders].map(([version, folder]) => ({
    name: `java-${version}`,
    command: ["java", "-XX:TieredStopAtLevel=1", "-cp", `${folder}:${join(folder, "*")}`, "Client"],
    codecs: ALL_CODECS,
  }));
}

/** The client for Rust, as a built program. */
export function rustClient(program: string): KafkaClient {
  return { name: "rdkafka", command: [program], codecs: ALL_CODECS, onlyReadsTransactions: true };
}
