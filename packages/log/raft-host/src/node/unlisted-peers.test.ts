import { brokerId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import type { PeerHello } from "../ports/peer-link.ts";
import { testHello } from "../testing/peer-link-contract.ts";
import { UnlistedPeers } from "./unlisted-peers.ts";

function helloOf(id: number, port: number, directoryId = `directory-${id}`): PeerHello {
  return { ...testHello(brokerId(id)), directoryId, address: { host: "log", port } };
}

const portsOf = (peers: UnlistedPeers): readonly (readonly [number, number])[] =>
  [...peers.addresses()].map(([id, { port }]) => [id, port]);

describe("UnlistedPeers", () => {
  it("have the address of their last hello until they are forgotten", () => {
    const peers = new UnlistedPeers(2);
    expect(peers.admit(helloOf(4, 1))).toBeUndefined();
    expect(peers.admit(helloOf(4, 1))).toBeUndefined();
    expect(peers.admit(helloOf(4, 2))).toBeUndefined();
    expect(portsOf(peers)).toEqual([[4, 2]]);
    expect(peers.forget(brokerId(4))).toBe(true);
    expect(peers.forget(brokerId(4))).toBe(false);
    expect(portsOf(peers)).toEqual([]);
  });

  it("are limited in number; a known one may change its address", () => {
    const peers = new UnlistedPeers(2);
    for (const id of [4, 5]) expect(peers.admit(helloOf(id, 1))).toBeUndefined();
    expect(peers.admit(helloOf(6, 1))).toContain("2 brokers that are not registered");
    expect(peers.admit(helloOf(5, 2))).toBeUndefined();
    peers.forget(brokerId(4));
    expect(peers.admit(helloOf(6, 3))).toBeUndefined();
    expect(portsOf(peers)).toEqual([
      [5, 2],
      [6, 3],
    ]);
  });

  it("keep their broker id from another data directory until they are forgotten", () => {
    const peers = new UnlistedPeers(2);
    peers.admit(helloOf(4, 1));
    expect(peers.admit(helloOf(4, 2, "copy"))).toContain("data directory directory-4, not copy");
    expect(peers.admit({ ...helloOf(4, 2, "copy"), address: undefined })).toContain("not copy");
    expect(portsOf(peers)).toEqual([[4, 1]]);
    peers.forget(brokerId(4));
    expect(peers.admit(helloOf(4, 2, "copy"))).toBeUndefined();
  });

  it("are not listed without an address", () => {
    const peers = new UnlistedPeers(2);
    expect(peers.admit(testHello(brokerId(4)))).toBeUndefined();
    expect(portsOf(peers)).toEqual([]);
  });
});
