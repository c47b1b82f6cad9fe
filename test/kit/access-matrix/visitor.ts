import { once } from "node:events";
import { Agent, type IncomingMessage, request as httpRequest } from "node:http";
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import { buffer } from "node:stream/consumers";
import { WireClient } from "@stratalog/gateways/testing";
import {
  type Api,
  KAFKA_ERRORS,
  type RequestTo,
  saslAuthenticateApi,
  saslHandshakeApi,
} from "@stratalog/kafka-protocol";
import { messageCodec, type ServiceName, serviceDefinition } from "@stratalog/protocol";

/** The listeners of one broker on loopback. */
export type Ports = Readonly<Record<"client" | "kafka" | "http", number>>;

export interface Answer {
  /** Every error code, at any depth. */
  readonly errors: readonly string[];
  /** Status, headers without the date, and body: one character for each byte. */
  readonly wire: string;
}

/** Makes gRPC calls name these brokers in turn, until one is the leader or coordinator. */
interface Relaying {
  readonly ca: string;
  readonly targets: readonly number[];
}

const GRPC_HEAD_BYTES = 5;
const KAFKA_NAMES = new Map<number, string>(
  Object.entries(KAFKA_ERRORS).map(([name, code]) => [code, name]),
);

/** A client of all three listeners that never retries, and shows each answer as it came. */
export class Visitor implements Disposable {
  readonly #ports: Ports;
  readonly #token: string | undefined;
  readonly #headers: { readonly authorization?: string };
  readonly #agent = new Agent({ keepAlive: true });
  readonly #relaying: Relaying | undefined;
  #session: ClientHttp2Session | undefined;
  #wire: WireClient | undefined;

  constructor(ports: Ports, token?: string, relaying?: Relaying) {
    this.#relaying = relaying;
    this.#ports = ports;
    this.#token = token;
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /** Resolves when the connections that `grpc` and `kafka` have opened are closed. */
  async closed(): Promise<void> {
    await Promise.all([once(this.#session!, "close"), this.#wire!.closed]);
  }

  /** A stream sends its list of messages, and ends its side after the first answer. A member leaves. */
  async grpc(service: ServiceName, method: string, request: object): Promise<Answer> {
    const [first, ...others] = this.#relaying?.targets ?? [];
    let answer = await this.#grpcAt(first, service, method, request);
    for (const target of others) {
      const wrongBroker = method.endsWith("Drain") ? /^INVALID/ : /^NOT_(?:LEADER|COORDINATOR)$/;
      const isElsewhere = answer.errors.some((code) => wrongBroker.test(code));
      // Each broker lists only the groups and transactions that it coordinates.
      if (!isElsewhere && !/^list(?:Groups|Transactions)$/.test(method)) break;
      const next = await this.#grpcAt(target, service, method, request);
      if (isElsewhere || next.wire.length > answer.wire.length) answer = next;
    }
    return answer;
  }

  async #grpcAt(target: number | undefined, service: ServiceName, method: string, request: object) {
    const codec = Object.values(serviceDefinition(service)).find(
      ({ originalName }) => originalName === method,
    )!;
    const { ca } = this.#relaying ?? {};
    // A refused login makes the target close its tunnel, and so the entry this connection.
    if (ca !== undefined && this.#session?.closed) this.#session = undefined;
    this.#session ??= connect(`${ca ? "https" : "http"}://127.0.0.1:${this.#ports.client}`, { ca });
    const call = this.#session.request({
      ":method": "POST",
      ":path": codec.path,
      "content-type": "application/grpc",
      ...(target !== undefined && { "stratalog-broker": target }),
      ...this.#headers,
    });
    const head: IncomingHttpHeaders = {};
    const chunks: Buffer[] = [];
    for (const event of ["response", "trailers"])
      call.on(event, (fields) => Object.assign(head, fields));
    call.on("data", (chunk: Buffer) => chunks.push(chunk));
    const last = method === "groupSession" ? framed(codec.requestSerialize({ leave: {} })) : "";
    if (codec.requestStream) call.once("data", () => call.end(last));
    call.write(Buffer.concat([request].flat().map((one) => framed(codec.requestSerialize(one)))));
    if (!codec.requestStream) call.end();
    await once(call, "end");
    call.end();
    const body = Buffer.concat(chunks);
    const failure = Buffer.from(String(head["stratalog-error-bin"] ?? ""), "base64");
    const first =
      body.length === 0
        ? messageCodec("Error").decode(failure)
        : codec.responseDeserialize(
            body.subarray(GRPC_HEAD_BYTES, GRPC_HEAD_BYTES + body.readUInt32BE(1)),
          );
    return { errors: codesIn(JSON.stringify(first)), wire: wireOf(head, body) };
  }

  /** Logs in first, and sends the request even if that fails. The error "CLOSED" is a hang-up. */
  async kafka(api: Api, version: number, request: object): Promise<Answer> {
    if (this.#wire === undefined) {
      this.#wire = await WireClient.connect(this.#ports.kafka);
      if (this.#token !== undefined) await logIn(this.#wire, this.#token);
    }
    const answer = await exchange(this.#wire, api, version, request);
    if (answer.errors.includes("CLOSED")) this.#wire = undefined;
    return answer;
  }

  /** Sends a request as the first of a new connection. */
  async kafkaBeforeLogIn(api: Api, version: number, request: object): Promise<Answer> {
    using wire = await WireClient.connect(this.#ports.kafka);
    return await exchange(wire, api, version, request);
  }

  /** The answer to the token on a new connection. */
  async kafkaLogIn(): Promise<Answer> {
    using wire = await WireClient.connect(this.#ports.kafka);
    return await logIn(wire, this.#token ?? "");
  }

  /** GET, or POST with a body. A failure without a code has its status as the error. */
  async http(path: string, json?: object): Promise<Answer> {
    const sent = httpRequest(`http://127.0.0.1:${this.#ports.http}${path}`, {
      agent: this.#agent,
      method: json === undefined ? "GET" : "POST",
      headers: { "content-type": "application/json", "stratalog-console": "1", ...this.#headers },
    });
    sent.end(JSON.stringify(json));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const { statusCode, headers } = response;
    const body = await buffer(response);
    const codes = json === undefined ? [] : codesIn(String(body));
    const errors = statusCode === 200 || codes.length > 0 ? codes : [String(statusCode)];
    return { errors, wire: wireOf({ statusCode, ...headers }, body) };
  }

  [Symbol.dispose](): void {
    this.#session?.destroy();
    this.#wire?.[Symbol.dispose]();
    this.#agent.destroy();
  }
}

async function logIn(wire: WireClient, token: string): Promise<Answer> {
  await wire.call(saslHandshakeApi, 1, { mechanism: "OAUTHBEARER" });
  const authBytes = Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`);
  return await exchange(wire, saslAuthenticateApi, 2, { authBytes });
}

async function exchange(
  wire: WireClient,
  api: Api,
  version: number,
  request: object,
): Promise<Answer> {
  try {
    const json = JSON.stringify(await wire.call(api, version, request as RequestTo<Api>));
    const codes = [...json.matchAll(/"(?:e|acknowledgeE|partitionE)rrorCode":(-?[1-9]\d*)/g)];
    const errors = codes.map(([, code = ""]) => KAFKA_NAMES.get(Number(code)) ?? code);
    return { errors, wire: Buffer.from(wire.lastAnswer).toString("latin1") };
  } catch (error) {
    if (!/was closed|ECONNRESET|EPIPE/.test(String(error))) throw error;
    return { errors: ["CLOSED"], wire: "" };
  }
}

function codesIn(json: string): readonly string[] {
  // This failure has the code of a missing login, but only the method itself can give it.
  if (json.includes("knows no such authentication attempt")) return ["NO_SUCH_LOG_IN"];
  return [...json.matchAll(/"code":"(\w*)"/g)].map(([, code]) => code || "NO_CODE");
}

function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(GRPC_HEAD_BYTES);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

function wireOf(head: object, body: Buffer): string {
  return JSON.stringify({ ...head, date: undefined }) + body.toString("latin1");
}
