import * as kafka from "@stratalog/kafka-protocol";
import type { ServiceName } from "@stratalog/protocol";
import { consoleMethod } from "../../../packages/server/gateways/src/console/console-methods.ts";
import type { HttpPath } from "../../../packages/server/gateways/src/http/path-operations.ts";
import { grpcRows } from "./grpc-rows.ts";
import { kafkaRows } from "./kafka-rows.ts";
import type { Question, Row, Rows, Subject } from "./row.ts";

/** Every request of every listener about one subject, always in the same order. */
export function questionsAbout(subject: Subject): readonly Question[] {
  return [...contractQuestions(subject), ...kafkaQuestions(subject), ...pathQuestions(subject)];
}

/** Each method by gRPC, and by HTTP if the console has it. */
function* contractQuestions(subject: Subject): Iterable<Question> {
  for (const [service, methods] of Object.entries(grpcRows(subject))) {
    for (const [method, [rule, request, traits]] of eachRow(methods)) {
      const row = { rule, ...traits };
      yield {
        ...row,
        title: `gRPC ${method}`,
        ask: (visitor) => visitor.grpc(service as ServiceName, method, request),
      };
      if (!isConsoleCall(method)) continue;
      const call = { method, request };
      const [path, body] = rule === "public" ? ["log-in", call] : ["calls", { calls: [call] }];
      yield {
        ...row,
        title: `HTTP ${method}`,
        ask: (visitor) => visitor.http(`/api/v1/${path}`, body),
      };
    }
  }
}

/** Each API in its first and its last version. */
function* kafkaQuestions(subject: Subject): Iterable<Question> {
  for (const [key, [rule, request, traits]] of eachRow(kafkaRows(subject))) {
    const api: kafka.Api = Reflect.get(kafka, key);
    const [first, last] = api.versions;
    // Version 0 of Metadata has no null for "all topics".
    for (const version of new Set([key === "metadataApi" ? 1 : first, last])) {
      const send = rule === "public" ? "kafkaBeforeLogIn" : "kafka";
      yield {
        rule,
        ...traits,
        ...(version === first && traits?.firstVersionMeets && { meets: traits.firstVersionMeets }),
        isSilent: key === "describeLogDirsApi" && version < 3,
        title: `Kafka ${api.name} ${version}`,
        ask: (visitor) => visitor[send](api, version, request),
      };
    }
  }
}

/** A path without a row does not compile. */
function pathQuestions(subject: Subject): readonly Question[] {
  const [[, request]] = grpcRows(subject).AccessService.beginLogIn;
  const page = ["public", undefined] as const;
  const rows: Record<HttpPath, Row<object | undefined>> = {
    "/healthz": page,
    "/readyz": page,
    "/membership": page,
    "/metrics": ["seeCluster", undefined],
    "/": page,
    "/console.js": page,
    "/worker.js": page,
    "/scram-client.js": page,
    "/schema-decoders.js": page,
    "/console.css": page,
    "/icon.svg": page,
    "/api/v1/log-in": ["public", { method: "beginLogIn", request }],
    "/api/v1/calls": ["anyUser", { calls: [] }],
    "/api/v1/batches": ["read", { topic: subject.name, partition: 0, offset: 0, maxBytes: 1_000 }],
    "/api/v1/schemas": ["read", { topic: subject.name, id: 1 }],
  };
  return Object.entries(rows).map(([path, [rule, body]]) => ({
    title: `HTTP ${path}`,
    rule,
    ask: (visitor) => visitor.http(path, body),
  }));
}

function eachRow(table: Readonly<Record<string, Rows<object>>>) {
  return Object.entries(table).flatMap(([key, rows]) => rows.map((row) => [key, row] as const));
}

function isConsoleCall(method: string): boolean {
  try {
    // Records have a path of their own.
    return consoleMethod(method).name !== "fetch";
  } catch {
    // The console lacks the method.
    return false;
  }
}
