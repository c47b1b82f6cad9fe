import http from "node:http";
import https from "node:https";
import { RESULT_BYTES_MAX } from "@stratalog/record-batch";
import type { AgentSignal } from "./push-agent.ts";

const HTTP = { request: http.request, ready: "connect" };
const HTTPS = { request: https.request, ready: "secureConnect" };
/** Cookies and security policies can exceed Node's 16 KiB, which would hide the job's success. */
const RESPONSE_HEADERS_BYTES_MAX = 256 * 1024;
/**
 * In TLS 1.3, a client's handshake ends before the server checks for a client certificate. These
 * alerts therefore arrive on an established connection, but the server has read no request from it.
 */
const CLIENT_REFUSED = /^ERR_SSL_.*_ALERT_(CERTIFICATE_REQUIRED|BAD_CERTIFICATE)$/;

/** What a request carries. */
export interface PostContent {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/** How a request is made. */
interface PostOptions {
  readonly agent: http.Agent;
  readonly signal: AbortSignal;
  /** How long a proxy may take to open a tunnel. The agent's idle timeout would be too short. */
  readonly timeout: number;
}

/** A response, of which little more is read than a result may have. */
export interface PostResponse {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly body: Uint8Array;
  readonly isComplete: boolean;
}

/** Why there is no response. */
export interface PostFailure {
  /** Node's code, such as ECONNREFUSED. Its message may quote the URL. */
  readonly code: string;
  /** A connection was established, so the endpoint may have the request. */
  readonly isSent: boolean;
}

/** Makes one POST. It does not use `fetch`, which does not tell whether a request was sent. */
export function post(
  url: URL,
  { headers, body }: PostContent,
  options: PostOptions,
): Promise<PostResponse | PostFailure> {
  const { request, ready } = url.protocol === "https:" ? HTTPS : HTTP;
  return new Promise((resolve) => {
    let [isSent, hasResponse, code] = [false, false, "ECONNRESET"];
    const forAgent: AgentSignal = { connectionSignal: options.signal };
    const call = request(url, {
      ...options,
      ...forAgent,
      method: "POST",
      headers,
      maxHeaderSize: RESPONSE_HEADERS_BYTES_MAX,
    });
    call.once("socket", (socket) => {
      // A reused connection and a proxy's tunnel are established already, and emit no event.
      if (socket.readyState === "open") isSent = true;
      else socket.once(ready, () => void (isSent = true));
    });
    // A request that waits for a tunnel does not close when it is aborted.
    options.signal.addEventListener("abort", () => {
      if (!isSent) resolve({ code, isSent });
    });
    call.once("response", (response) => {
      hasResponse = true;
      void readResponse(response).then((read) => {
        // A server may respond without ever reading the body.
        if (!call.writableFinished) call.destroy();
        resolve(read);
      });
    });
    call.on("error", (error: NodeJS.ErrnoException) => void (code = error.code ?? code));
    call.once("close", () => {
      if (!hasResponse) resolve({ code, isSent: isSent && !CLIENT_REFUSED.test(code) });
    });
    call.end(body);
  });
}

async function readResponse(response: http.IncomingMessage): Promise<PostResponse> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > RESULT_BYTES_MAX) break;
    }
  } catch {
    // The status stands, although the body is incomplete.
  }
  const { statusCode: status = 0, headers, complete: isComplete } = response;
  return { status, retryAfter: headers["retry-after"], body: Buffer.concat(chunks), isComplete };
}
