import { testSeed } from "@stratalog/base/testing";
import { recoverCluster } from "@stratalog/broker";
import { describe, expect, test } from "vitest";
import { CALL, ChangingCluster } from "../../kit/simulation/changing-cluster.ts";
import { directoryOf } from "../stopped-directories.ts";

/** Time in which brokers store who has left, and how far the others have come. */
const STORED_MS = 2_500;
/** Time in which brokers that may do so would have elected their leaders. */
const ELECTED_MS = 6_000;

class Story extends ChangingCluster {
  readonly written: string[] = [];

  static async begin(founders = 3): Promise<Story> {
    const story = new Story({ seed: testSeed(), founders, joiners: 0 });
    await story.start(...story.machines.map(({ id }) => id));
    await story.createTopic({});
    await story.write();
    return story;
  }

  async write(): Promise<void> {
    const value = `value ${this.written.length}`;
    await this.produce(0, [value]);
    this.written.push(value);
    await this.pass(STORED_MS);
  }

  async stop(id: number): Promise<void> {
    await this.settled(this.machine(id).stop());
    this.crash(id);
  }

  cutPower(...ids: readonly number[]): void {
    for (const id of ids) this.crash(id);
  }

  async launchAndWait(...ids: readonly number[]): Promise<void> {
    for (const id of ids) this.launch(id);
    await this.pass(ELECTED_MS);
  }

  isolate(id: number): void {
    for (const other of this.machines.filter((machine) => machine.id !== id)) {
      this.network.cut(id, other.id);
      this.network.cut(other.id, id);
    }
  }

  /** Broker 2 is rolled back, and starts while broker 1, which has all records, is down. */
  async expectNoLoss(copy: ReturnType<Story["copyDisk"]>): Promise<void> {
    this.cutPower(1, 2);
    const newest = this.diskOf(2);
    this.putDisk(2, copy);
    this.network.heal();
    await this.launchAndWait(2, ...(this.machine(3).node.state === "down" ? [3] : []));
    expect(this.leaderId(0)).toBeUndefined();
    await this.launchAndWait(1);
    expect(await this.read(0)).toEqual(this.written);
    expect(await this.machine(2).readiness()).toContain("broker 2 is an older copy");
    this.crash(2);
    this.putDisk(2, newest);
    await this.start(2);
  }
}

describe("a rolled-back disk loses nothing after a power cut, if it was copied", () => {
  test.each(["stopped", "lost power"])("before the third broker %s", async (how) => {
    using story = await Story.begin();
    const copy = story.copyDisk(2);
    await story.write();
    if (how === "stopped") await story.stop(3);
    else story.crash(3);
    await story.write();
    await story.expectNoLoss(copy);
  });

  test("in an idle cluster, right before the third broker was stopped", async () => {
    using story = await Story.begin();
    const copy = story.copyDisk(2);
    await story.stop(3);
    await story.write();
    await story.expectNoLoss(copy);
  });

  test.each(["down", "cut off"])("while the third broker was %s", async (how) => {
    using story = await Story.begin();
    if (how === "down") story.crash(3);
    else story.isolate(3);
    await story.pass(3_000 + STORED_MS);
    const copy = story.copyDisk(2);
    await story.write();
    await story.expectNoLoss(copy);
  });

  test("while its broker was stopped, and the third broker left before it was back", async () => {
    using story = await Story.begin();
    await story.stop(2);
    const copy = story.copyDisk(2);
    await story.write();
    story.crash(3);
    await story.start(2);
    await story.write();
    await story.expectNoLoss(copy);
  });

  test("while its broker was stopped, and the third broker has met the copy in an earlier run", async () => {
    using story = await Story.begin();
    await story.stop(2);
    const copy = story.copyDisk(2);
    await story.write();
    story.crash(3);
    await story.start(2);
    await story.write();
    story.cutPower(1, 2);
    story.putDisk(2, copy);
    await story.launchAndWait(2, 3);
    story.cutPower(2, 3);
    // Broker 3 learns the marks of broker 1, and not the metadata, because no election ends so soon.
    for (const id of [1, 3]) story.launch(id);
    await story.pass(500);
    story.crash(1);
    await story.launchAndWait(2);
    expect(story.leaderId(0)).toBeUndefined();
    await story.launchAndWait(1);
    expect(await story.read(0)).toEqual(story.written);
  });

  test("while its broker was stopped, and two of five left together before it was back", async () => {
    using story = await Story.begin(5);
    await story.stop(2);
    const copy = story.copyDisk(2);
    await story.write();
    story.cutPower(3, 4);
    await story.start(2);
    await story.pass(STORED_MS);
    story.cutPower(1, 2, 5);
    story.putDisk(2, copy);
    await story.launchAndWait(2, 3, 4);
    expect(story.machines.filter(({ isReady }) => isReady)).toEqual([]);
    expect(await story.machine(3).readiness()).toContain("broker 3 waits for broker 1 or 5");
    await story.start(1, 5);
    expect(await story.machine(2).readiness()).toContain("broker 2 is an older copy");
  });
});

describe("a cluster starts without a broker", () => {
  test.each([1, 2, 3])("after all lost power together (without %i)", async (missing) => {
    using story = await Story.begin();
    for (const id of [1, 2, 3]) {
      story.crash(id);
      await story.pass(300);
    }
    await story.start(...[1, 2, 3].filter((id) => id !== missing));
    expect(await story.read(0)).toEqual(story.written);
  });

  test("after all were stopped together", async () => {
    using story = await Story.begin();
    await story.settled(Promise.all(story.machines.map((machine) => machine.stop())));
    story.cutPower(1, 2, 3);
    await story.start(2, 3);
  });

  test("after five lost power together, and two stay away", async () => {
    using story = await Story.begin(5);
    story.cutPower(1, 2, 3, 4, 5);
    await story.start(1, 3, 5);
  });

  test("that was down already, when another one or both restart", async () => {
    using story = await Story.begin();
    story.crash(1);
    await story.write();
    await story.stop(2);
    await story.start(2);
    story.cutPower(2, 3);
    await story.start(2, 3);
  });

  test("if a peer has heard from it since", async () => {
    using story = await Story.begin();
    story.crash(3);
    await story.write();
    story.crash(2);
    await story.start(3);
    await story.write();
    story.crash(1);
    await story.start(2);
    expect(await story.read(0)).toEqual(story.written);
  });
});

describe("a broker that ran last with one that is down", () => {
  async function waiting(): Promise<Story> {
    const story = await Story.begin();
    story.crash(3);
    await story.write();
    story.cutPower(1, 2);
    await story.launchAndWait(2, 3);
    return story;
  }

  test("says for whom it waits, as does its peer, and goes on when that one is back", async () => {
    using story = await waiting();
    const text = /broker 2 waits for broker 1, .* start broker 1, with an empty data directory if/;
    expect(story.lines.filter((line) => text.test(line))).toHaveLength(1);
    for (const id of [2, 3]) expect(await story.machine(id).readiness()).toMatch(text);
    await story.start(1);
    await story.reach(() => (story.serving.length === 3 ? [] : ["a broker waits"]));
    expect(await story.read(0)).toEqual(story.written);
    await story.pass(STORED_MS);
    const warnings = story.machines.map((one) => one.services!.cluster.replication(CALL).warnings);
    expect(warnings.flat()).toEqual([]);
  });

  test("goes on when that one comes back with an empty directory", async () => {
    using story = await waiting();
    story.wipe(1);
    await story.launchAndWait(1);
    expect(await story.read(0)).toEqual(story.written);
    await story.replace(1);
    await story.reach(() => (story.serving.length === 3 ? [] : ["a broker waits"]));
  });

  test("goes on after a recovery with a new id", async () => {
    using story = await waiting();
    story.cutPower(2, 3);
    const directories = [2, 3].map((id) => directoryOf(story, id));
    await recoverCluster({ directories, surveys: [], isDryRun: false, needsNewId: true });
    await story.start(2, 3);
    expect(await story.read(0)).toEqual(story.written);
  });

  test("goes on when that one is decommissioned, which health asks for meanwhile", async () => {
    using story = await Story.begin(5);
    story.cutPower(1, 2, 3);
    await story.pass(STORED_MS);
    story.cutPower(4, 5);
    await story.start(1, 2, 3);
    await story.launchAndWait(4);
    const { warnings } = story.services.cluster.replication(CALL);
    expect(warnings.join()).toContain("broker 4 waits for broker 5");
    const request = { brokers: [5], isLeaving: true, isDryRun: false };
    await story.settled(story.services.repairs.decommission(request, CALL));
    await story.reach(() => (story.machine(4).isReady ? [] : ["broker 4 waits"]));
  });
});

test.each([3, 5])("%i brokers start from snapshots that were taken in turn", async (count) => {
  using story = await Story.begin(count);
  const copies = [];
  for (const { id } of story.machines) {
    copies.push(story.copyDisk(id));
    await story.createTopic({}, `after-${id}`);
    await story.write();
  }
  for (const [at, copy] of copies.entries()) {
    story.crash(at + 1);
    story.putDisk(at + 1, copy);
  }
  const ids = story.machines.map(({ id }) => id);
  await story.start(...ids);
  expect((await story.read(0))[0]).toBe(story.written[0]);
  await story.pass(STORED_MS);
  story.cutPower(...ids);
  await story.start(...ids);
});
