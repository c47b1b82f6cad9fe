import { type BrokerId, brokerId, decodeUtf8, encodeUtf8, shape } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import type { CallHandler, Calls } from "../ports/calls.ts";
import { declareCall, EMPTY_BODY, jsonBody, RAW_BODY } from "./declare-call.ts";

const [FIRST, SECOND, THIRD] = [brokerId(1), brokerId(2), brokerId(3)];
const OPTIONS = { timeoutMs: 100 };
const numberBody = jsonBody(shape.object({ value: shape.integer() }));
const declaration = { callers: "members", request: numberBody, answer: numberBody } as const;
const DOUBLE = declareCall({ ...declaration, method: "double" });

/** Three brokers whose calls arrive at once. `wire` has every body, `served` every handler. */
function brokers() {
  const handlers = new Map<string, CallHandler>();
  const wire: string[] = [];
  const served: unknown[] = [];
  const end = (self: BrokerId): Calls => ({
    demandMember: () => {},
    handle: (method, callers, handler, options) => {
      handlers.set(`${self} ${method}`, handler);
      served.push({ method, callers, ...options });
    },
    call: async (peer, method, body) => {
      wire.push(decodeUtf8(body));
      const answer = await handlers.get(`${peer} ${method}`)!(self, body);
      wire.push(decodeUtf8(answer));
      return answer;
    },
  });
  return { first: end(FIRST), second: end(SECOND), third: end(THIRD), wire, served };
}

describe("a declared call", () => {
  it("sends plain JSON both ways, and names the caller", async () => {
    const { first, second, wire } = brokers();
    DOUBLE.serve(second, ({ value }, from) => ({ value: 2 * value + from }));
    expect(await DOUBLE.ask(first, SECOND, { value: 4 }, OPTIONS)).toEqual({ value: 9 });
    expect(wire).toEqual(['{"value":4}', '{"value":9}']);
  });

  it("refuses a malformed request, and does not believe a malformed answer", async () => {
    const { first, second, third } = brokers();
    DOUBLE.serve(second, (request) => request);
    await expect(first.call(SECOND, "double", encodeUtf8("{}"), OPTIONS)).rejects.toMatchObject({
      code: "INVALID_REQUEST",
    });
    third.handle("double", "members", () => Promise.resolve(encodeUtf8("[]")));
    await expect(DOUBLE.ask(first, THIRD, { value: 1 }, OPTIONS)).rejects.toMatchObject({
      code: "UNSUPPORTED_VERSION",
    });
  });

  it("is relayed with the fields that the broker in between does not know", async () => {
    const { first, second, third, wire } = brokers();
    const [request, answer] = ['{"later":true,"value":1}', '{"later":false,"value":2}'];
    const relay = declareCall({ ...declaration, method: "relay" });
    relay.serve(second, () => DOUBLE.relayTo(THIRD, OPTIONS));
    third.handle("double", "members", () => Promise.resolve(encodeUtf8(answer)));
    await first.call(SECOND, "relay", encodeUtf8(request), OPTIONS);
    expect(wire).toEqual([request, request, answer, answer]);
  });

  it("is served to its callers on its lane, and passes raw bytes without a copy", async () => {
    const { first, second, wire, served } = brokers();
    const piece = encodeUtf8("piece");
    const names = { method: "read", callers: "members-and-guests" } as const;
    const formats = { request: EMPTY_BODY, answer: RAW_BODY };
    const read = declareCall({ ...names, ...formats, answerLane: "copy" });
    read.serve(second, () => piece);
    expect(await read.ask(first, SECOND, undefined, OPTIONS)).toBe(piece);
    expect(wire).toEqual(["", "piece"]);
    expect(served).toEqual([{ ...names, lane: "copy" }]);
  });
});
