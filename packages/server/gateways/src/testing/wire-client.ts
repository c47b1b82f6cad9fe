import { once } from "node:events";
import { connect, type Socket } from "node:net";
import {
  type Api,
  hasFlexibleResponseHeader,
  MessageReader,
  MessageWriter,
  type RequestTo,
  type ResponseOf,
  writeRequestHeader,
} from "@stratalog/kafka-protocol";
import { FrameSplitter } from "../kafka/frame-splitter.ts";

const ANSWER_BYTES_MAX = 1024 * 1024 * 1024;

/**
 * A client that speaks Kafka's protocol one message at a time, in any version, so that tests see
 * each answer as it is.
 */
export class WireClient implements Disposable {
  readonly #socket: Socket;
  readonly #waiting = new Map<number, (answer: MessageReader) => void>();
  /** Correlation ids in the order of the answers. */
  readonly answered: number[] = [];
  readonly closed: Promise<unknown>;
  /** The latest answer as it came, after its correlation id. */
  lastAnswer: Uint8Array = new Uint8Array(0);
  #lastId = 0;
  #onBareFrame: ((frame: Uint8Array) => void) | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.closed = once(socket, "close");
    // A refused connection rejects it before any call waits for it.
    this.closed.catch(() => {});
    socket.on("error", () => {});
    const splitter = new FrameSplitter({
      limit: () => ({ maxBytes: ANSWER_BYTES_MAX, name: "the limit of answers" }),
      onFrame: (frame) => (this.#onBareFrame ? this.#onBareFrame(frame) : this.#take(frame)),
    });
    socket.on("data", (chunk: Buffer) => splitter.push(chunk));
  }

  static async connect(port: number, host = "127.0.0.1"): Promise<WireClient> {
    const socket = connect(port, host);
    const client = new WireClient(socket);
    await once(socket, "connect");
    return client;
  }

  /** Sends a request and resolves with the response; rejects when the connection ends before. */
  async call<A extends Api>(
    api: A,
    version: number,
    request: RequestTo<A>,
  ): Promise<ResponseOf<A>> {
    const answer = new Promise<MessageReader>((resolve) => {
      this.#waiting.set(this.send(api, version, request), resolve);
    });
    const reader = await Promise.race([answer, this.closed]);
    if (!(reader instanceof MessageReader)) {
      throw new Error(`the connection was closed instead of an answer to ${api.name} ${version}`);
    }
    if (hasFlexibleResponseHeader(api, version)) reader.varint();
    // The response is read by the table that its type is made from.
    return api.readResponse(reader, version) as ResponseOf<A>;
  }

  /** Sends a request and returns its correlation id. */
  send<A extends Api>(api: A, version: number, request: RequestTo<A>): number {
    const correlationId = ++this.#lastId;
    const writer = new MessageWriter();
    const header = { apiKey: api.key, apiVersion: version, correlationId, clientId: "wire" };
    writeRequestHeader(writer, api, header);
    api.writeRequest(writer, version, request);
    const length = Buffer.alloc(4);
    length.writeInt32BE(writer.size);
    this.sendBytes(Buffer.concat([length, ...writer.finish()]));
    return correlationId;
  }

  /** Sends a frame without a header and resolves with the next one; undefined: closed instead. */
  async callBare(message: string): Promise<string | undefined> {
    const answer = new Promise<string>((resolve) => {
      this.#onBareFrame = (frame) => resolve(Buffer.from(frame).toString());
    });
    const length = Buffer.alloc(4);
    length.writeInt32BE(Buffer.byteLength(message));
    this.sendBytes(Buffer.concat([length, Buffer.from(message)]));
    const reply = await Promise.race([answer, this.closed.then(() => undefined)]);
    this.#onBareFrame = undefined;
    return reply;
  }

  sendBytes(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #take(frame: Uint8Array): void {
    this.lastAnswer = frame.subarray(4);
    const reader = new MessageReader(frame);
    const correlationId = reader.int32();
    this.answered.push(correlationId);
    this.#waiting.get(correlationId)?.(reader);
    this.#waiting.delete(correlationId);
  }
}
