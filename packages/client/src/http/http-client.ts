import { present } from "@stratalog/base";
import { aText, checkedLater, flag } from "../core/options/option-kind.ts";
import { FOLLOW_OPTIONS } from "./read-options.ts";
import { checkStrictly, pathSegment } from "./core/strict-options.ts";
import { GatewayConnection } from "./gateway-connection.ts";
import { httpQueue } from "./http-queue.ts";
import { httpStream } from "./http-stream.ts";
import type { HttpClient, HttpConnectOptions, HttpProducer } from "./http-types.ts";
import { openReplay, warnOfAbsentKey } from "./open-reader.ts";
import { writeRecords } from "./write-records.ts";

/**
 * Creates a client of an HTTP gateway, for runtimes that have `fetch` but no gRPC. Import it from
 * `@stratalog/client/fetch`. It makes no request until you call it.
 */
export function connect(options: HttpConnectOptions): HttpClient {
  const gateway = new GatewayConnection(options);
  return {
    producer(unwanted: unknown = {}) {
      checkStrictly("producer", unwanted, {});
      return httpProducer(gateway);
    },
    replay(replay) {
      checkStrictly("replay", replay, { topic: aText, follow: flag, ...FOLLOW_OPTIONS });
      warnOfAbsentKey("replay", replay);
      return openReplay(gateway, replay);
    },
    stream: (stream) => httpStream(gateway, stream),
    queue: (queue) => httpQueue(gateway, queue),
  };
}

function httpProducer(gateway: GatewayConnection): HttpProducer {
  const pathOf = (topic: string) => `/topics/${pathSegment("topic", topic)}/records/batch`;
  return {
    async send(given, options) {
      const { topic, ...record } = { ...given };
      const route = { path: pathOf(topic), call: "send" } as const;
      const [result] = await writeRecords(gateway, route, [record], options);
      return present(result, "a record has a result");
    },
    async sendBatch(batch, options) {
      checkStrictly("sendBatch", batch, { topic: aText, records: checkedLater("a list") });
      const route = { path: pathOf(batch.topic), call: "sendBatch" } as const;
      return await writeRecords(gateway, route, batch.records, options);
    },
  };
}
