import type { Step } from "../kafka/step.ts";
import { LIBRARY_ROWS, ROW_NAMES, type RowName } from "./rows.ts";

/** A client on a cluster, and what it can do. */
export interface Column {
  readonly name: string;
  readonly client: "sdk" | "java" | "confluent" | "platformatic" | "kafkajs";
  readonly cluster: "stratalog" | "kafka" | "synced";
  readonly rows: readonly RowName[];
  /** Phases that are the same work as another one for this client, and take its figures. */
  readonly twins: Partial<Record<Step["phase"], Step["phase"]>>;
}

const BASIC_ROWS: readonly RowName[] = ["batch-1k", "batch-100", "latency"];
/** Kafka's clients have one fast way to send and to read, and those for Node read only in groups. */
const JAVA = {
  client: "java",
  twins: { send: "sendBatch", enqueue: "sendBatch", groupRun: "group" },
} as const;
const NODE = {
  cluster: "kafka",
  twins: { send: "sendBatch", enqueue: "sendBatch", replay: "group", groupRun: "group" },
} as const;

/** The columns by their names on the command line. */
export const COLUMNS = {
  sdk: { name: "Stratalog, SDK", client: "sdk", cluster: "stratalog", rows: ROW_NAMES, twins: {} },
  java: { ...JAVA, name: "Kafka, Java", cluster: "kafka", rows: ROW_NAMES },
  synced: {
    ...JAVA,
    name: "Kafka synced, Java",
    cluster: "synced",
    rows: [...BASIC_ROWS, "callers"],
  },
  confluent: {
    ...NODE,
    name: "Kafka, @confluentinc/kafka-javascript",
    client: "confluent",
    rows: LIBRARY_ROWS,
  },
  platformatic: {
    ...NODE,
    name: "Kafka, @platformatic/kafka",
    client: "platformatic",
    rows: LIBRARY_ROWS,
  },
  kafkajs: { ...NODE, name: "Kafka, kafkajs", client: "kafkajs", rows: BASIC_ROWS },
} satisfies Record<string, Column>;
