import { LOOPBACK } from "./dev-directory.ts";

const PROBE_MS_MAX = 1000;
const BODY_BYTES_MAX = 16 * 1024 * 1024;

/** Response of a broker's HTTP port. */
export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
}

/** Sends a GET on loopback; undefined when there is no response within a second. */
export function httpGet(port: number, path: string): Promise<HttpAnswer | undefined> {
  // An import reads every export, and so makes Node load its WebSocket client.
  const { get } = process.getBuiltinModule("node:http");
  return new Promise((resolve) => {
    const request = get({ host: LOOPBACK, port, path, timeout: PROBE_MS_MAX }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        body += chunk;
        if (body.length > BODY_BYTES_MAX) request.destroy();
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, body }));
      response.on("error", () => resolve(undefined));
    });
    request.on("timeout", () => request.destroy());
    request.on("error", () => resolve(undefined));
  });
}
