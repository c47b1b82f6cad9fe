import { type Agent, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { joinParts } from "../io/join-parts.ts";

/** Far above any object of an archive. It keeps a wrong server from using up the memory. */
const BODY_BYTES_MAX = 1024 * 1024 * 1024;

/** A request as it is sent. */
export interface WholeRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Uint8Array[];
}

/** A whole response. Its body has a buffer of its own. */
export interface WholeResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Uint8Array;
}

/** One request, over TLS if the agent is for https. It follows no redirect, and rejects a cut body. */
export async function exchange(
  agent: Agent,
  { method, url, headers, body }: WholeRequest,
  signal: AbortSignal,
): Promise<WholeResponse> {
  const outgoing = request(url, { agent, method, headers, signal });
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on("response", resolve).on("error", reject);
      for (const part of body) outgoing.write(part);
      outgoing.end();
    });
    const { statusCode: status = 0 } = response;
    if (status === 307) {
      // A new connection looks the host up again, and may then reach the right server.
      // Node 26 keeps the connection of a destroyed request if its whole response has arrived.
      response.socket.destroy();
      return { status, headers: response.headers, body: new Uint8Array(0) };
    }
    const answer = { status, headers: response.headers, body: await bodyOf(response) };
    // A server may refuse an upload before it has all of it.
    if (!outgoing.writableFinished) outgoing.destroy();
    return answer;
  } catch (error) {
    outgoing.destroy();
    throw error;
  }
}

function bodyOf(response: IncomingMessage): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    let sizeBytes = 0;
    response.on("data", (chunk: Uint8Array) => {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes <= BODY_BYTES_MAX) return;
      reject(Object.assign(new Error("the response is too large"), { code: "EMSGSIZE" }));
    });
    response.on("end", () => resolve(joinParts(chunks))).on("error", reject);
  });
}
