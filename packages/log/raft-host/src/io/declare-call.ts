import { type BrokerId, CodedError, decodeJson, encodeJson, type Shape } from "@stratalog/base";
import type { Callers, CallOptions, Calls } from "../ports/calls.ts";
import type { Lane } from "../ports/peer-link.ts";

/** How a request or an answer becomes bytes, and back. */
export interface BodyFormat<T> {
  encode(value: T): Uint8Array;
  decode(
    body: Uint8Array,
  ): { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: string };
}

/** JSON, checked against a shape on arrival. */
export function jsonBody<T>(of: Shape<T>): BodyFormat<T> {
  return { encode: encodeJson, decode: (body) => decodeJson(body, of) };
}

/** Bytes as they are, without a copy. */
export const RAW_BODY: BodyFormat<Uint8Array> = {
  encode: (bytes) => bytes,
  decode: (body) => ({ ok: true, value: body }),
};

/** No bytes are sent, and any that arrive are ignored. */
export const EMPTY_BODY: BodyFormat<undefined> = {
  encode: () => new Uint8Array(0),
  decode: () => ({ ok: true, value: undefined }),
};

/** All that both ends of a call must agree on. */
export interface CallDeclaration<Request, Answer> {
  readonly method: string;
  readonly callers: Callers;
  readonly request: BodyFormat<Request>;
  /** A function where the format depends on the request. */
  readonly answer: BodyFormat<Answer> | ((request: Request) => BodyFormat<Answer>);
  /** By default the size of an answer chooses its lane. */
  readonly answerLane?: Lane;
}

/**
 * Stands for the answer of another broker. Request and answer pass through as the bytes that they
 * are, so the broker in between drops no field that its release does not know.
 */
export class RelayedAnswer {
  readonly fetch: (calls: Calls, body: Uint8Array) => Promise<Uint8Array>;

  constructor(peer: BrokerId, method: string, options: CallOptions) {
    this.fetch = (calls, body) => calls.call(peer, method, body, options);
  }
}

/** Both ends of a call between brokers. */
export interface PeerCall<Request, Answer> {
  readonly method: string;
  /** Rejects with a CodedError; with UNSUPPORTED_VERSION when the answer is malformed. */
  ask(calls: Calls, peer: BrokerId, request: Request, options: CallOptions): Promise<Answer>;
  /** Answers from now on. A malformed request is refused with INVALID_REQUEST. */
  serve(
    calls: Calls,
    answer: (request: Request, from: BrokerId) => Answer | RelayedAnswer | Promise<Answer>,
  ): void;
  /** Returned in `serve`, passes the request on to `peer` as this call. */
  relayTo(peer: BrokerId, options: CallOptions): RelayedAnswer;
}

/** Declares a call between brokers. */
export function declareCall<Request, Answer>(
  declaration: CallDeclaration<Request, Answer>,
): PeerCall<Request, Answer> {
  const { method, callers, request: requestFormat, answer: format, answerLane } = declaration;
  const answerFormat = typeof format === "function" ? format : () => format;
  return {
    method,
    async ask(calls, peer, request, options) {
      const body = await calls.call(peer, method, requestFormat.encode(request), options);
      const answer = answerFormat(request).decode(body);
      if (!answer.ok) throw new CodedError("UNSUPPORTED_VERSION", `${method}: ${answer.reason}`);
      return answer.value;
    },
    serve(calls, answer) {
      const handler = async (from: BrokerId, body: Uint8Array): Promise<Uint8Array> => {
        const request = requestFormat.decode(body);
        if (!request.ok) throw new CodedError("INVALID_REQUEST", `${method}: ${request.reason}`);
        const answered = answer(request.value, from);
        if (answered instanceof RelayedAnswer) return await answered.fetch(calls, body);
        return answerFormat(request.value).encode(await answered);
      };
      calls.handle(method, callers, handler, answerLane && { lane: answerLane });
    },
    relayTo: (peer, options) => new RelayedAnswer(peer, method, options),
  };
}
