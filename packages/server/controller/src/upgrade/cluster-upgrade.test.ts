import { brokerId, type FeatureLevels } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { type ControllerBroker, ControllerCluster } from "../testing/controller-cluster.ts";

const OLD: FeatureLevels = { min: 11, max: 11 };
const NEW: FeatureLevels = { min: 11, max: 12 };
const NEWER: FeatureLevels = { min: 11, max: 13 };
/** Several checks of the voters, and of calls that get no answer. */
const SOON_MS = 8_000;
const HOUR_MS = 3_600_000;
/** The last hour of the day, and the time that a registration took before it. */
const LAST_HOUR_MS = HOUR_MS + 60_000;

/** The time of the brokers' state goes on. */
async function pass(cluster: ControllerCluster, durationMs: number): Promise<void> {
  await cluster.time.advanceAsync(SOON_MS);
  cluster.aheadMs += durationMs - 2 * SOON_MS;
  await cluster.time.advanceAsync(SOON_MS);
}

async function done<T>(cluster: ControllerCluster, promise: Promise<T>): Promise<T> {
  const outcome = promise.then(
    (value) => () => value,
    (error: unknown) => () => {
      throw error;
    },
  );
  await cluster.time.advanceAsync(SOON_MS);
  return (await outcome)();
}

/** Registered brokers 1 to n, all of them voters; broker 1 is the controller. */
async function clusterOf(...levels: readonly FeatureLevels[]) {
  const cluster = new ControllerCluster(levels.map((_, at) => at + 1));
  const brokers: ControllerBroker[] = [];
  for (const [at, featureLevels] of levels.entries()) {
    cluster.featureLevels = featureLevels;
    brokers.push(await cluster.start(at + 1));
  }
  cluster.elect(brokers[0]!);
  await done(cluster, Promise.all(brokers.map((broker) => cluster.register(broker))));
  return { cluster, brokers };
}

const level = ({ node }: ControllerBroker): number => node.view.image.featureLevel;
const timeout = { timeoutMs: 5_000 };

describe("the feature level rises by itself", () => {
  it("a day after the last broker supports the next one, and says so before", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, OLD);
    await pass(cluster, 48 * HOUR_MS);
    expect([brokers.map(level), cluster.warnings]).toEqual([[11, 11, 11], []]);
    brokers[2] = await cluster.restart(brokers[2]!, NEW, 2);
    await pass(cluster, 23 * HOUR_MS);
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    expect(new Set(cluster.warnings)).toEqual(
      new Set([expect.stringContaining("takes effect automatically in a day")]),
    );
    await pass(cluster, LAST_HOUR_MS);
    expect(brokers.map(level)).toEqual([12, 12, 12]);
    expect(cluster.warnings.at(-1)).toContain("has risen");
  });

  it("at the same time when the controller changes, and every voter restarts", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, NEW);
    for (const [at, broker] of [...brokers].entries()) {
      await pass(cluster, 7 * HOUR_MS);
      brokers[at] = await cluster.restart(broker, NEW, 2);
      cluster.elect(brokers[(at + 1) % 3]!);
    }
    await pass(cluster, 2 * HOUR_MS);
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    await pass(cluster, LAST_HOUR_MS);
    expect(brokers.map(level)).toEqual([12, 12, 12]);
  });

  it("a whole day after a way back, though the controller was away meanwhile", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, NEW);
    await pass(cluster, HOUR_MS);
    await cluster.stop(brokers[0]!);
    cluster.elect(brokers[1]!);
    const back = await cluster.restart(brokers[2]!, OLD, 2);
    await pass(cluster, 20 * HOUR_MS);
    brokers[2] = await cluster.restart(back, NEW, 3);
    await pass(cluster, HOUR_MS);
    brokers[0] = await cluster.restart(brokers[0]!, NEW, 2);
    cluster.elect(brokers[0]);
    await pass(cluster, 22 * HOUR_MS);
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    await pass(cluster, LAST_HOUR_MS);
    expect(brokers.map(level)).toEqual([12, 12, 12]);
  });

  it("a whole day after the only broker went back and forth", async () => {
    const { cluster, brokers } = await clusterOf(NEW);
    await pass(cluster, HOUR_MS);
    const back = await cluster.restart(brokers[0]!, OLD, 2);
    cluster.elect(back);
    await pass(cluster, 20 * HOUR_MS);
    const forth = await cluster.restart(back, NEW, 3);
    cluster.elect(forth);
    await pass(cluster, 23 * HOUR_MS);
    expect(level(forth)).toBe(11);
    await pass(cluster, LAST_HOUR_MS);
    expect(level(forth)).toBe(12);
  });

  it("not later when a clock was set back", async () => {
    const { cluster, brokers } = await clusterOf(NEW);
    cluster.aheadMs -= 1_000 * HOUR_MS;
    await pass(cluster, 25 * HOUR_MS);
    expect(level(brokers[0]!)).toBe(12);
  });
});

describe("an operator", () => {
  it("sees what each broker supports, and until when the level waits", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, OLD);
    const mixed = await done(cluster, brokers[1]?.upgrade.describe());
    expect(mixed).toMatchObject({ featureLevel: 11, risesAtMs: undefined, silentVoters: [] });
    expect(mixed.brokers.map(({ featureLevels }) => featureLevels?.max)).toEqual([12, 12, 11]);
    brokers[2] = await cluster.restart(brokers[2]!, NEW, 2);
    await cluster.time.advanceAsync(SOON_MS);
    const { risesAtMs = 0 } = await done(cluster, brokers[1]?.upgrade.describe());
    expect(Math.round((risesAtMs - cluster.wallMs()) / HOUR_MS)).toBe(24);
    await cluster.stop(brokers[2]);
    const most = await done(cluster, brokers[1]?.upgrade.describe());
    expect(most).toMatchObject({ risesAtMs: expect.any(Number), silentVoters: [] });
    await cluster.stop(brokers[0]!);
    const silent = await done(cluster, brokers[1]?.upgrade.describe());
    expect(silent).toMatchObject({ risesAtMs: undefined, silentVoters: [1, 3] });
  });

  it("holds the level, whoever becomes the controller, until it may go on", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, OLD);
    const held = await done(cluster, brokers[0]?.upgrade.change("hold", timeout));
    expect(held.isHeld).toBe(true);
    // The last voter to be upgraded was not there when it was decided, and learns it from the others.
    await cluster.stop(brokers[1]!);
    brokers[2] = await cluster.restart(brokers[2]!, NEW, 2);
    cluster.elect(brokers[2]);
    await pass(cluster, HOUR_MS);
    brokers[1] = await cluster.restart(brokers[1]!, NEW, 2);
    await cluster.stop(brokers[0]!);
    await pass(cluster, 48 * HOUR_MS);
    expect(brokers.slice(1).map(level)).toEqual([11, 11]);
    const free = await done(cluster, brokers[1]?.upgrade.change("resume", timeout));
    expect(free.isHeld).toBe(false);
    await cluster.time.advanceAsync(SOON_MS);
    expect(brokers.slice(1).map(level)).toEqual([12, 12]);
  });

  it("finishes at once, also a held upgrade, and with a voter away", async () => {
    const { cluster, brokers } = await clusterOf(NEW, NEW, NEW);
    await done(cluster, brokers[0]?.upgrade.change("hold", timeout));
    cluster.network.take(brokerId(3));
    const finished = await done(cluster, brokers[1]?.upgrade.change("finish", timeout));
    expect(finished).toMatchObject({ featureLevel: 12, isHeld: false });
    const again = await done(cluster, brokers[1]?.upgrade.change("finish", timeout));
    expect(again.featureLevel).toBe(12);
  });

  it("is told which broker does not support what is asked for", async () => {
    const { cluster, brokers } = await clusterOf(OLD, OLD, OLD);
    cluster.featureLevels = NEW;
    const follower = await cluster.start(4);
    await done(cluster, cluster.register(follower));
    const finish = done(cluster, follower.upgrade.change("finish", timeout));
    await expect(finish).rejects.toMatchObject({
      code: "UNSUPPORTED_VERSION",
      message: expect.stringMatching(
        /broker 1 runs a release that knows level 11: start the new one/,
      ),
    });
    for (const voter of brokers) await cluster.stop(voter);
    const hold = done(cluster, follower.upgrade.change("hold", timeout));
    await expect(hold).rejects.toThrow(/brokers 1, 2, 3.* start one of them/);
    expect(level(brokers[0]!)).toBe(11);
  });
});

describe("an upgrade over two levels", () => {
  it("takes one day", async () => {
    const { cluster, brokers } = await clusterOf(NEWER, NEWER, NEWER);
    await pass(cluster, 23 * HOUR_MS);
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    await pass(cluster, LAST_HOUR_MS);
    expect(brokers.map(level)).toEqual([13, 13, 13]);
  });

  it("leaves a whole day for the way back to the release in between", async () => {
    const { cluster, brokers } = await clusterOf(NEWER, NEWER, NEW);
    await pass(cluster, 23 * HOUR_MS);
    brokers[2] = await cluster.restart(brokers[2]!, NEWER, 2);
    await pass(cluster, 23 * HOUR_MS);
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    await pass(cluster, LAST_HOUR_MS);
    expect(brokers.map(level)).toEqual([13, 13, 13]);
  });

  it("takes one finish, which raises nothing while a broker lacks the last level", async () => {
    const { cluster, brokers } = await clusterOf(NEWER, NEWER, NEW);
    const finish = () => done(cluster, brokers[0]!.upgrade.change("finish", timeout));
    await expect(finish()).rejects.toThrow("broker 3 runs a release that knows level 12");
    expect(brokers.map(level)).toEqual([11, 11, 11]);
    brokers[2] = await cluster.restart(brokers[2]!, NEWER, 2);
    await cluster.time.advanceAsync(SOON_MS);
    expect(await finish()).toMatchObject({ featureLevel: 13 });
  });
});
