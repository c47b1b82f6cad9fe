import { CodedError, present, SUBCODE } from "@stratalog/base";
import { aText, checkedLater, flag } from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { fieldsToWrite } from "../core/read-record.ts";
import { FOLLOW_RULES, TIME_POINT } from "./read-options.ts";
import { callRules } from "./core/call-rules.ts";
import { pathSegment } from "./core/path-segment.ts";
import { GatewayConnection } from "./gateway-connection.ts";
import { httpQueue } from "./http-queue.ts";
import { httpStream } from "./http-stream.ts";
import type { HttpClient, HttpConnectOptions, HttpProducer } from "./http-types.ts";
import { openReplay } from "./open-reader.ts";
import { RECORD_RULES, writeRecords } from "./write-records.ts";

const TOPIC = { kind: aText, isRequired: true };
const PRODUCER_OPTIONS = callRules("producer", {});
const REPLAY_OPTIONS = callRules("replay", {
  topic: TOPIC,
  follow: { kind: flag },
  to: { kind: TIME_POINT },
  ...FOLLOW_RULES,
});
const BATCH_FIELDS = callRules("sendBatch", {
  topic: TOPIC,
  records: { kind: checkedLater("a list") },
});
const RECORD_FIELDS = callRules("send", { topic: TOPIC, ...RECORD_RULES });

/**
 * Creates a client of an HTTP gateway, for runtimes that have `fetch` but no gRPC. Import it from
 * `@stratalog/client/fetch`. It makes no request until you call it.
 */
export function connect(options: HttpConnectOptions): HttpClient {
  checkBuiltIns();
  const gateway = new GatewayConnection(options);
  return {
    producer(unwanted?: object) {
      takeOptions(PRODUCER_OPTIONS, unwanted);
      return httpProducer(gateway);
    },
    replay: (replay) => openReplay(gateway, takeOptions(REPLAY_OPTIONS, replay)),
    stream: (stream) => httpStream(gateway, stream),
    queue: (queue) => httpQueue(gateway, queue),
  };
}

/** This client also runs outside Node, so it looks for a built-in instead of a version. */
function checkBuiltIns(): void {
  if ("fromBase64" in Uint8Array) return;
  throw new CodedError(
    "INVALID_CONFIG",
    "Stratalog needs Node 26 or newer, or another runtime that has Uint8Array.fromBase64",
    { details: { subcode: SUBCODE.unsupportedRuntime } },
  );
}

function httpProducer(gateway: GatewayConnection): HttpProducer {
  const pathOf = (topic: string) => `/topics/${pathSegment("topic", topic)}/records/batch`;
  return {
    async send(given, options) {
      const { topic, ...record } = fieldsToWrite(RECORD_FIELDS, given);
      const route = { path: pathOf(topic), call: "send" } as const;
      const [result] = await writeRecords(gateway, route, [record], options);
      return present(result, "a record has a result");
    },
    async sendBatch(batch, options) {
      takeOptions(BATCH_FIELDS, batch);
      const route = { path: pathOf(batch.topic), call: "sendBatch" } as const;
      return await writeRecords(gateway, route, batch.records, options);
    },
  };
}
