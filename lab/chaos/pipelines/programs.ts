import { join } from "node:path";
import process from "node:process";
import { present } from "@stratalog/base";
import {
  builtGoClients,
  builtJavaClients,
  pythonWithClients,
} from "../../../test/kit/outside/kafka/installed-clients.ts";
import { QUICK_START_JVM } from "../../../test/kit/outside/kafka/apache-kafka.ts";

/** A pipeline's program, as test/kafka/clients/README.md describes it. */
export interface PipelineProgram {
  /** Builds the program if need be. */
  readonly command: () => Promise<readonly string[]>;
  readonly protocol: "grpc" | "kafka";
  /** Processes that share the group, each with a transactional id of its own. */
  readonly memberCount: number;
  /** Whether it must outlast each fault of the brokers. The others end, and are started again. */
  readonly outlastsFaults?: boolean;
}

const CLIENTS = "test/kafka/clients";
const JAVA_VERSION = "4.4.0";

/** The folder of Kafka's Java client, with the pipeline's class. */
export async function javaFolder(): Promise<string> {
  const folders = await builtJavaClients([JAVA_VERSION], "Pipeline");
  return present(folders.get(JAVA_VERSION), "the Java client");
}

export const PIPELINES = {
  transform: {
    command: async () => [process.execPath, join(import.meta.dirname, "transform.mjs")],
    protocol: "grpc",
    memberCount: 2,
    outlastsFaults: true,
  },
  kafkajs: {
    command: async () => [process.execPath, `${CLIENTS}/kafkajs/pipeline.mjs`],
    protocol: "kafka",
    // Its offsets name no member, so with any broker only the transactional id fences.
    memberCount: 1,
  },
  java: {
    command: async () => {
      const folder = await javaFolder();
      return ["java", ...QUICK_START_JVM, "-cp", `${folder}:${join(folder, "*")}`, "Pipeline"];
    },
    protocol: "kafka",
    memberCount: 2,
  },
  confluent: {
    command: async () => [await pythonWithClients(), `${CLIENTS}/python/confluent_pipeline.py`],
    protocol: "kafka",
    memberCount: 2,
  },
  franz: {
    command: async () => [join(await builtGoClients(), "franzpipeline")],
    protocol: "kafka",
    memberCount: 2,
  },
} satisfies Record<string, PipelineProgram>;
