import { once } from "node:events";
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type SecureClientSessionOptions,
} from "node:http2";
import {
  messageCodec,
  type ServiceName,
  serviceDefinition,
  writeMessage,
} from "@stratalog/protocol";
import { onTestFinished } from "vitest";

type Headers = Record<string, string | number>;

/** One HTTP/2 connection that speaks gRPC without any routing or retry. It ends with the test. */
export class RawConnection {
  readonly session: ClientHttp2Session;

  constructor(port: number, options: SecureClientSessionOptions & { localAddress?: string } = {}) {
    const scheme = options.ca === undefined ? "http" : "https";
    this.session = connect(`${scheme}://127.0.0.1:${port}`, options).on("error", () => {});
    onTestFinished(() => this.session.destroy());
  }

  /** Opens a stream, and writes the requests. */
  open(service: ServiceName, method: string, requests: readonly object[], headers: Headers = {}) {
    const { path, requestSerialize } = serviceDefinition(service)[method]!;
    const stream = this.session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      ...headers,
    });
    for (const request of requests) writeMessage(stream, [requestSerialize(request)]);
    return stream.on("error", () => {});
  }

  async call(service: ServiceName, method: string, request: object, headers: Headers = {}) {
    const { body, ...end } = await endOf(this.open(service, method, [request], headers).end());
    const { responseDeserialize } = serviceDefinition(service)[method]!;
    return {
      ...end,
      response: end.status === 0 ? responseDeserialize(body.subarray(5)) : undefined,
    };
  }

  /** The id of the broker that answers a call for `target`, or the message of the refusal. */
  async reach(target: number | string, headers: Headers = {}): Promise<number | string> {
    const named = { "stratalog-broker": target, ...headers };
    const { response, error } = await this.call("MetadataService", "GetMetadata", {}, named);
    return response?.brokerId ?? error?.message;
  }
}

/** Reads a stream until the broker has ended it. */
export async function endOf(stream: ClientHttp2Stream) {
  const head: IncomingHttpHeaders = {};
  const chunks: Buffer[] = [];
  stream.on("response", (fields) => Object.assign(head, fields));
  stream.on("trailers", (fields) => Object.assign(head, fields));
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  await once(stream, "end");
  const encoded = head["stratalog-error-bin"];
  const error = encoded && messageCodec("Error").decode(Buffer.from(String(encoded), "base64"));
  return {
    status: Number(head["grpc-status"]),
    error: error as { code: string; message: string; leader: { brokerId: number } } | undefined,
    servedBy: head["stratalog-broker"],
    body: Buffer.concat(chunks),
  };
}
