// An HTTP endpoint that tells an orchestrator whether a service's consumer is ready.
import { createServer, type Server } from "node:http";
import type { Consumer } from "@stratalog/client";

/** Responds with 200 while the consumer is running, and otherwise with 503 and the reason. */
export function readinessServer(consumer: Pick<Consumer, "status">): Server {
  return createServer((_request, response) => {
    const { state, error } = consumer.status;
    response.statusCode = state === "running" ? 200 : 503;
    response.end(error === undefined ? state : `${state}: ${error.message}`);
  });
}
