import type { FeatureLevels } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type ControllerBroker, ControllerCluster } from "./testing/controller-cluster.ts";

const OLD: FeatureLevels = { min: 11, max: 11 };
const NEW: FeatureLevels = { min: 11, max: 12 };
/** More than a registration and a command take. */
const SOON_MS = 3_000;

/** Brokers 1 and 2 vote, broker 3 follows. */
async function clusterOf(...levels: readonly FeatureLevels[]) {
  const cluster = new ControllerCluster([1, 2]);
  const brokers: ControllerBroker[] = [];
  for (const [at, featureLevels] of levels.entries()) {
    cluster.featureLevels = featureLevels;
    brokers.push(await cluster.start(at + 1));
  }
  cluster.elect(brokers[0]!);
  return { cluster, brokers };
}

/** Registers all brokers and raises the level. */
async function raise(cluster: ControllerCluster, brokers: ControllerBroker[]): Promise<void> {
  const all = Promise.all(brokers.map((broker) => cluster.register(broker)));
  await cluster.time.advanceAsync(SOON_MS);
  await all;
  const raised = brokers[0]?.upgrade.change("finish", { timeoutMs: SOON_MS });
  await cluster.time.advanceAsync(SOON_MS);
  await raised;
}

const shown = ({ node }: ControllerBroker): number => node.view.image.featureLevel;

describe("the cluster's feature level", () => {
  it("is visible on a broker only after its directory is marked with it", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, NEW);
    const early: number[] = [];
    for (const { node, levelMark } of brokers) {
      node.view.onChange((image) => {
        if (image.featureLevel > levelMark.featureLevel) early.push(image.featureLevel);
      });
    }
    await raise(cluster, brokers);
    expect(brokers.map(shown)).toEqual([12, 12, 12]);
    expect(early).toEqual([]);
  });

  it("ends a broker whose build does not support it, and names the release to start", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW);
    await raise(cluster, brokers);
    cluster.featureLevels = OLD;
    const late = await cluster.start(3);
    const refused = expect(cluster.register(late)).rejects.toMatchObject({
      code: "UNSUPPORTED_VERSION",
      message: expect.stringMatching(/level 12.*: start /),
    });
    await cluster.time.advanceAsync(SOON_MS);
    await refused;
    expect(cluster.fatal[0]).toMatchObject({ code: "UNSUPPORTED_VERSION" });
    expect(shown(late)).toBeLessThan(12);
  });
});
