import { brokerId, encodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { PeerHello } from "../ports/peer-link.ts";
import { decodeHandshake, encodeHandshake, type Handshake } from "./handshake.ts";

const hello: PeerHello = {
  protocolVersion: 1,
  clusterId: undefined,
  brokerId: brokerId(3),
  directoryId: "directory",
  incarnation: "life",
};

/** A hello on the control lane with any text. */
function encodeJson(json: object): Uint8Array {
  const bytes = encodeHandshake({ type: "refusal", reason: "" });
  const text = encodeUtf8(JSON.stringify(json));
  const { length } = text;
  return new Uint8Array([...bytes.subarray(0, 4), 1, length >> 8, length & 0xff, ...text]);
}

const STARTS = [1, 2, 3, 4, 5].map((id) => ({
  brokerId: brokerId(id),
  incarnation: "0c1f5f0c-53f0-8b59-8d6b-000000000002",
}));

describe("the peer handshake", () => {
  it("survives its own encoding, with bytes of the next message behind it", () => {
    const blocks: Handshake[] = [
      { type: "hello", lane: "control", hello },
      { type: "hello", lane: "bulk", hello: { ...hello, clusterId: "cluster" } },
      { type: "hello", lane: "bulk", hello: { ...hello, address: { host: "log-1", port: 9103 } } },
      { type: "welcome", hello },
      { type: "welcome", hello: { ...hello, featureLevels: { min: 2, max: 3 } } },
      { type: "welcome", hello: { ...hello, registeredStarts: STARTS } },
      {
        type: "welcome",
        hello: { ...hello, earlierRuns: [{ incarnation: "before", lastBatch: 7 }] },
      },
      { type: "refusal", reason: "an older copy", hello: { ...hello, rolledBack: ["other"] } },
      { type: "refusal", reason: "another cluster" },
      { type: "refusal", reason: "another cluster", hello },
    ];
    for (const handshake of blocks) {
      const bytes = encodeHandshake(handshake);
      const decoding = decodeHandshake(new Uint8Array([...bytes, 1, 2, 3]));
      expect(decoding).toEqual({ kind: "handshake", handshake, endPosition: bytes.length });
      for (let end = 0; end < bytes.length; end++) {
        expect(decodeHandshake(bytes.subarray(0, end)).kind).toBe("incomplete");
      }
    }
  });

  it("detects foreign protocols at once: HTTP, TLS, zeros", () => {
    const kind = (text: string): string =>
      decodeHandshake(Uint8Array.from(text, (c) => c.charCodeAt(0))).kind;
    expect(kind("G")).toBe("malformed");
    expect(kind("\x16\x03\x01")).toBe("malformed");
    expect(kind("\0\0\0\0")).toBe("malformed");
    expect(kind("STLP\x01\xff\xff")).toBe("malformed");
  });

  it("refuses a hello whose fields are missing, of another type or out of range", () => {
    expect(decodeHandshake(encodeJson(hello)).kind).toBe("handshake");
    const broken = [
      { ...hello, brokerId: 0 },
      { ...hello, brokerId: 70_000 },
      { ...hello, brokerId: "3" },
      { ...hello, clusterId: 7 },
      { ...hello, directoryId: "" },
      { ...hello, protocolVersion: null },
      { ...hello, earlierRuns: [{ incarnation: "before", lastBatch: "7" }] },
      { ...hello, rolledBack: ["a", "b", "c", "d", "e"] },
      [],
    ];
    for (const json of broken) expect(decodeHandshake(encodeJson(json)).kind).toBe("malformed");
  });

  it("accepts an address that can be dialled, and refuses any other", () => {
    const kindOf = (address: unknown): string =>
      decodeHandshake(encodeJson({ ...hello, address })).kind;
    const [host, port] = ["127.0.0.1", 9103];
    for (const good of ["log-1.example", "::1", "fe80::1%eth0", "l\u00f6g", "x".repeat(253)]) {
      expect([good, kindOf({ host: good, port })]).toEqual([good, "handshake"]);
    }
    for (const good of [1, 65_535]) expect(kindOf({ host, port: good })).toBe("handshake");
    for (const bad of ["", "x".repeat(254), "a b", "a\nb", "a\0", "a\u202eb", 7, null, ["a"]]) {
      expect([bad, kindOf({ host: bad, port })]).toEqual([bad, "malformed"]);
    }
    for (const bad of [0, -1, 65_536, 1.5, "9103", null, undefined]) {
      expect([bad, kindOf({ host, port: bad })]).toEqual([bad, "malformed"]);
    }
    for (const bad of [null, "127.0.0.1:9103", 9103, [], {}]) {
      expect([bad, kindOf(bad)]).toEqual([bad, "malformed"]);
    }
    expect(
      decodeHandshake(encodeJson({ ...hello, address: { host, port, more: 1 } })),
    ).toMatchObject({ handshake: { hello: { ...hello, address: { host, port } } } });
  });

  it("accepts a range of feature levels, and refuses any other value", () => {
    const kindOf = (featureLevels: unknown): string =>
      decodeHandshake(encodeJson({ ...hello, featureLevels })).kind;
    expect(kindOf({ min: 1, max: 1 })).toBe("handshake");
    expect(kindOf({ min: 7, max: 9, more: 1 })).toBe("handshake");
    const broken = [null, 1, [], {}, { min: 1 }, { min: 0, max: 1 }, { min: 3, max: 2 }];
    for (const bad of [...broken, { min: 1, max: 1.5 }, { min: "1", max: 1 }]) {
      expect([bad, kindOf(bad)]).toEqual([bad, "malformed"]);
    }
  });

  it("fits the longest refusal of a broker into what its peer reads", () => {
    const uuid = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0002";
    const longest: PeerHello = {
      protocolVersion: 1,
      clusterId: uuid,
      brokerId: brokerId(65_535),
      directoryId: uuid,
      incarnation: uuid,
      address: { host: "x".repeat(253), port: 65_535 },
      featureLevels: { min: 1_000, max: 1_001 },
      registeredStarts: STARTS,
    };
    const reason = "x".repeat(1_000);
    const decoding = decodeHandshake(encodeHandshake({ type: "refusal", reason, hello: longest }));
    expect(decoding).toMatchObject({ handshake: { type: "refusal", hello: longest } });
  });

  it("never throws on arbitrary bytes behind its magic", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
        const decoding = decodeHandshake(new Uint8Array([0x53, 0x54, 0x4c, 0x50, ...bytes]));
        expect(decoding.kind).not.toBe("handshake");
      }),
    );
  });
});
