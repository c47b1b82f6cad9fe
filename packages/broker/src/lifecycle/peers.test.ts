import {
  type BrokerId,
  brokerId,
  type ClusterId,
  SeededRandom,
  silentLogger,
} from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import { createIncarnation, type EarlierRuns } from "@stratalog/controller";
import type { LogStore } from "@stratalog/log-store";
import { emptyImage, type MetadataImage } from "@stratalog/metadata";
import type { PeerAddress, PeerHello } from "@stratalog/raft-host";
import { MemoryPeerNetwork, testHello } from "@stratalog/raft-host/testing";
import { describe, expect, it } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { Peers } from "./peers.ts";

const [SELF, OTHER] = [brokerId(1), brokerId(2)];
const DIRECTORY = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0002";
const IDENTITY = { brokerId: SELF, directoryId: "directory", clusterId: undefined };
const BOUND_PORT = 4_711;

/** An image in which broker 2 is registered with its directory. */
function imageWithOther(): MetadataImage {
  const other = { directoryId: DIRECTORY, peerAddress: { host: "127.0.0.1", port: 1 } };
  // Peers look at these two fields of a registration alone.
  return { ...emptyImage(), brokers: new Map([[OTHER, other]]) } as unknown as MetadataImage;
}

function createPeers(flags: readonly string[] = [], featureLevels = { min: 1, max: 1 }) {
  const time = new ManualTime();
  const network = new MemoryPeerNetwork(time);
  const link = network.link(SELF);
  const hellos: PeerHello[] = [];
  link.setHello = (hello) => void hellos.push(hello);
  /** The hello that was set each time addresses to connect to were set. */
  const saidBeforeDials: (PeerHello | undefined)[] = [];
  const dialled = new Map<BrokerId, PeerAddress>();
  link.setPeers = (addresses) => {
    saidBeforeDials.push(hellos.at(-1));
    for (const [id, address] of addresses) dialled.set(id, address);
  };
  const start = link.start.bind(link);
  link.start = async (handler) => ({ ...(await start(handler)), port: BOUND_PORT });
  const environment = {
    steadyTime: { clock: time, timers: time },
    random: new SeededRandom(1),
    logger: silentLogger,
    featureLevels,
    openPeerLink: () => link,
  };
  const peers = new Peers({
    environment,
    config: loadBrokerConfig({ flags: ["node.id=1", "data.dir=d", ...flags] }),
    incarnation: createIncarnation(3, new SeededRandom(1)),
    logs: { groups: () => [] } as unknown as LogStore,
    runs: { list: [] } as unknown as EarlierRuns,
    witnessRecord: { witnesses: [], marks: [] },
    store: new MemoryKeyValueStore(),
    checkHello: ({ clusterId }) => (clusterId === "foreign" ? "another cluster" : undefined),
    onGroupFailed: () => {},
  });
  return { peers, network, hellos, saidBeforeDials, dialled };
}

describe("Peers", () => {
  it("take a broker from the data directory that it is registered with, and no other", async () => {
    const { peers, network } = createPeers();
    await peers.start(IDENTITY);
    const handler = network.node(SELF)?.handler;
    const hello = { ...testHello(OTHER), directoryId: DIRECTORY };
    const stranger = { ...hello, directoryId: "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0009" };
    // No broker is registered yet, so an unknown one may be about to register.
    expect(handler?.checkHello(stranger)).toBeUndefined();
    peers.follow(imageWithOther());
    expect(handler?.checkHello(hello)).toBeUndefined();
    expect(handler?.checkHello(stranger)).toContain(`registered with data directory ${DIRECTORY}`);
    expect(handler?.checkHello({ ...hello, clusterId: "foreign" })).toBe("another cluster");
    await peers.hub.stop();
  });

  it("announce their address once they listen, before they connect to others", async () => {
    const host = "127.0.0.1";
    for (const [flags, address] of [
      [[], { host, port: BOUND_PORT }],
      [["listeners.peer.advertised.host=log-1"], { host: "log-1", port: BOUND_PORT }],
      [["listeners.peer.advertised.port=9999"], { host, port: 9_999 }],
    ] as const) {
      const { peers, hellos, saidBeforeDials } = createPeers(flags);
      expect(await peers.start(IDENTITY)).toBe(BOUND_PORT);
      expect(saidBeforeDials).toEqual([expect.objectContaining({ brokerId: SELF, address })]);
      peers.introduce({ ...IDENTITY, clusterId: "blue" });
      expect(hellos.at(-1)).toMatchObject({ clusterId: "blue", address });
      await peers.hub.stop();
    }
  });

  it("say which feature levels they run at, under the protocol's first number", async () => {
    const { peers, hellos } = createPeers();
    await peers.start(IDENTITY);
    expect(hellos.at(-1)).toMatchObject({ protocolVersion: 1, featureLevels: { min: 1, max: 1 } });
    await peers.hub.stop();
  });

  it("keep out a build that cannot run at the cluster's level, with what to start", async () => {
    const { peers, network } = createPeers([], { min: 11, max: 13 });
    await peers.start(IDENTITY);
    const handler = network.node(SELF)?.handler;
    const hello = { ...testHello(OTHER), featureLevels: { min: 10, max: 11 } };
    // The hello of the first release has no levels.
    expect(handler?.checkHello(testHello(OTHER))).toContain("before 0.11.0");
    // Without the cluster's metadata there is no reason to refuse.
    expect(handler?.checkHello(hello)).toBeUndefined();
    peers.follow({ ...emptyImage(), clusterId: "blue" as ClusterId, featureLevel: 12 });
    expect(handler?.checkHello(hello)).toMatch(/level 12, and broker 2 .* knows 11: start /);
    for (const [min, max, isWelcome] of [
      [11, 12, true],
      [12, 13, true],
      [13, 14, false],
    ] as const) {
      const refusal = handler?.checkHello({ ...hello, featureLevels: { min, max } });
      expect(refusal === undefined).toBe(isWelcome);
    }
    await peers.hub.stop();
  });

  it("connect to a seed at its configured address, and to others at the registered one", async () => {
    const seeds = [1, 2, 3].map((id) => `${id}@127.0.0.1:900${id}`).join();
    for (const [flags, port] of [
      [[], 1],
      [[`seeds=${seeds}`], 9_002],
    ] as const) {
      const { peers, dialled } = createPeers(flags);
      await peers.start(IDENTITY);
      peers.follow(imageWithOther());
      expect(dialled.get(OTHER)).toEqual({ host: "127.0.0.1", port });
      await peers.hub.stop();
    }
  });
});
