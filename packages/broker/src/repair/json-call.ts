import { type BrokerId, CodedError, decodeJson, encodeJson, type Shape } from "@stratalog/base";
import type { Calls } from "../controller/peer-calls.ts";

/** Both ends of a call between members of the cluster whose request and answer are JSON. */
export interface JsonCall<Request, Answer> {
  ask(calls: Calls, peer: BrokerId, request: Request, timeoutMs: number): Promise<Answer>;
  serve(calls: Calls, answer: (request: Request) => Answer | Promise<Answer>): void;
}

/**
 * Declares a call. A malformed request rejects with INVALID_REQUEST, and a malformed answer with
 * UNSUPPORTED_VERSION.
 */
export function jsonCall<Request, Answer>(
  method: string,
  requestShape: Shape<Request>,
  answerShape: Shape<Answer>,
): JsonCall<Request, Answer> {
  return {
    async ask(calls, peer, request, timeoutMs) {
      const body = await calls.call(peer, method, encodeJson(request), { timeoutMs });
      const answer = decodeJson(body, answerShape);
      if (!answer.ok) throw new CodedError("UNSUPPORTED_VERSION", `${method}: ${answer.reason}`);
      return answer.value;
    },
    serve(calls, answer) {
      calls.handle(method, "members", async (_from, body) => {
        const request = decodeJson(body, requestShape);
        if (!request.ok) throw new CodedError("INVALID_REQUEST", `${method}: ${request.reason}`);
        return encodeJson(await answer(request.value));
      });
    },
  };
}
