/// <reference lib="es2024.promise" />
import { groupNumber, silentLogger } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import type { Frame } from "../ports/frame.ts";
import type {
  GroupListener,
  InstalledSnapshot,
  ProposalResult,
  RaftGroup,
} from "../ports/raft-group.ts";
import {
  HostCluster,
  type HostClusterOptions,
  RecordingListener,
} from "../testing/host-cluster.ts";

const GROUP = groupNumber(1);

/** A state machine whose state is the text of all commands. */
class TextMachine extends RecordingListener {
  text = "";
  readonly snapshots: InstalledSnapshot[] = [];
  /** Number of snapshots that were created. */
  createdCount = 0;
  /** When set, a snapshot counts as stored only once this resolves. */
  storing: PromiseWithResolvers<void> | undefined;

  override onCommitted(frames: readonly Frame[]): void {
    super.onCommitted(frames);
    for (const { payload } of frames) this.text += String.fromCharCode(...payload);
  }

  createSnapshot(): Uint8Array {
    this.createdCount++;
    return Uint8Array.from(this.text, (c) => c.charCodeAt(0));
  }

  onSnapshot(snapshot: InstalledSnapshot): void | Promise<void> {
    this.snapshots.push(snapshot);
    this.text = String.fromCharCode(...snapshot.data);
    return this.storing?.promise;
  }
}

function command(group: RaftGroup, value: string): ProposalResult {
  const payload = Uint8Array.from(value, (c) => c.charCodeAt(0));
  return group.propose({ kind: "command", payload, span: 0 });
}

interface Machines {
  readonly cluster: HostCluster;
  readonly machines: Map<number, TextMachine>;
}

function addMachine({ cluster, machines }: Machines, id: number): TextMachine {
  const machine = new TextMachine();
  machines.set(id, machine);
  cluster.addGroupAt(id, 1, { listener: machine, campaignAtOnce: id === 1 });
  return machine;
}

/** Three machines. The third one missed entries that the others have dropped. */
async function withLaggard(
  count: number,
  partBytes = 512 * 1024,
  options: HostClusterOptions = {},
): Promise<Machines> {
  const limits = { snapshotPartBytes: partBytes, ...options.limits };
  const cluster = new HostCluster({ ...options, limits });
  const result: Machines = { cluster, machines: new Map() };
  for (const id of [1, 2, 3]) addMachine(result, id);
  await cluster.until(() => cluster.leaderOf(1) === 1);
  const durable = cluster.crash(3);
  for (let i = 0; i < count; i++) command(cluster.group(1).group, `${i % 10}`);
  const last = cluster.group(1).group.lastIndex;
  await cluster.until(() =>
    [1, 2].every((id) => cluster.group(id).listener.frames.length === last),
  );
  for (const id of [1, 2]) cluster.broker(id).storage.dropPrefix(GROUP, last - 1);
  cluster.startBroker(3, durable);
  return result;
}

describe("RaftHost and snapshots", () => {
  it("brings a follower up by the state machine's state when entries are gone", async () => {
    const test = await withLaggard(30);
    const machine = addMachine(test, 3);
    const { cluster, machines } = test;
    await cluster.until(() => machine.text === machines.get(1)?.text);
    expect(machine.snapshots.map((snapshot) => snapshot.index)).toEqual([31]);
    command(cluster.group(1).group, "after");
    await cluster.until(() => machine.text.endsWith("after"));
    expect(machine.text).toBe(machines.get(2)?.text);
  });

  it("sends a large snapshot in parts", async () => {
    const test = await withLaggard(100, 7);
    const machine = addMachine(test, 3);
    const before = test.cluster.network.sentCount.bulk;
    await test.cluster.until(() => machine.text.length === 100);
    expect(test.cluster.network.sentCount.bulk - before).toBeGreaterThan(14);
  });

  it("tries once a minute to send a state above snapshotBytesMax, and says that it cannot", async () => {
    const errors: object[] = [];
    const logger = { ...silentLogger, error: (fields: object) => void errors.push(fields) };
    const test = await withLaggard(100, 7, { logger, limits: { snapshotBytesMax: 99 } });
    const machine = addMachine(test, 3);
    await test.cluster.time.advanceAsync(50_000);
    expect(errors).toEqual([{ group: 1, follower: 3, bytes: 100, maxBytes: 99 }]);
    await test.cluster.time.advanceAsync(20_000);
    expect(errors).toHaveLength(2);
    expect(test.machines.get(1)?.createdCount).toBe(2);
    expect(machine.text).toBe("");
  });

  it("continues a snapshot after its lane was full, and restarts it after a lost connection", async () => {
    const test = await withLaggard(100, 7);
    const { cluster } = test;
    cluster.network.isBulkFull = true;
    const machine = addMachine(test, 3);
    await cluster.time.advanceAsync(1000);
    expect(machine.text).toBe("");
    cluster.network.isBulkFull = false;
    cluster.broker(1).host.onPeerDown(cluster.broker(3).id, "closed");
    await cluster.until(() => machine.text.length === 100);
  });

  it("keeps the log until the listener has stored the snapshot", async () => {
    const test = await withLaggard(30);
    const machine = addMachine(test, 3);
    machine.storing = Promise.withResolvers();
    const { cluster } = test;
    await cluster.until(() => machine.snapshots.length === 1);
    await cluster.time.advanceAsync(2000);
    expect(cluster.broker(3).storage.visibleLog(GROUP).firstIndex).toBe(1);
    machine.storing.resolve();
    await cluster.until(() => cluster.broker(3).storage.durableLog(GROUP).firstIndex > 1);
    command(cluster.group(1).group, "after");
    await cluster.until(() => machine.text.endsWith("after"));
    expect(machine.snapshots).toHaveLength(1);
  });

  it("does not report a failure for a snapshot that is not stored because the host stops", async () => {
    const errors: object[] = [];
    const logger = { ...silentLogger, error: (fields: object) => void errors.push(fields) };
    const test = await withLaggard(30, 7, { logger });
    const machine = addMachine(test, 3);
    machine.storing = Promise.withResolvers();
    await test.cluster.until(() => machine.snapshots.length === 1);
    const stopped = test.cluster.broker(3).host.stop();
    machine.storing.reject(new Error("no room"));
    await test.cluster.time.advanceAsync(100);
    await stopped;
    expect(errors).toEqual([]);
  });

  it("starts a plain log's follower where the leader's log starts", async () => {
    const cluster = new HostCluster({ residentCount: 2 });
    cluster.addGroup(1);
    await cluster.until(() => cluster.leaderOf(1) === 1);
    const leader: GroupListener = cluster.group(1).listener;
    leader.describeLogStart = (nextOffset) => Uint8Array.of(nextOffset);
    const durable = cluster.crash(3);
    const payload = new Uint8Array(3);
    for (let i = 0; i < 20; i++)
      cluster.group(1).group.propose({ kind: "data", payload, span: 10 });
    await cluster.until(() =>
      [1, 2].every((id) => cluster.group(id).listener.frames.length === 21),
    );
    for (const id of [1, 2]) cluster.broker(id).storage.dropPrefix(GROUP, 11);
    cluster.startBroker(3, durable);
    const starts: InstalledSnapshot[] = [];
    const listener = Object.assign(new RecordingListener(), {
      onSnapshot: (snapshot: InstalledSnapshot) => {
        starts.push(snapshot);
      },
    });
    cluster.addGroupAt(3, 1, { listener });
    const received = (): readonly Frame[] => listener.frames.filter((f) => f.kind === "data");
    await cluster.until(() => received().length === 10);
    expect(starts).toMatchObject([{ index: 11, nextOffset: 100, data: Uint8Array.of(100) }]);
    expect(received().map((frame) => frame.baseOffset)).toEqual(
      Array.from({ length: 10 }, (_, i) => 100 + i * 10),
    );
  });
});
