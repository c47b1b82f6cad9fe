import { groupNumber, SeededRandom } from "@stratalog/base";
import { expect, test } from "vitest";
import { contradictionReason } from "../../core/contradiction.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

const group = groupNumber(1);
const SUCCESSOR = { group, kind: "partition", replicaEpoch: 2 } as const;

/** Three frames are checkpointed; two frames and a vote are only in the WAL. */
async function withReplica(): Promise<StoreFixture> {
  const fixture = await StoreFixture.open();
  await fixture.group(1);
  await fixture.appendData(group, 3);
  await fixture.store.checkpoint();
  await fixture.appendData(group, 2);
  await fixture.write([{ group, frames: [], hardState: { term: 7, vote: 3, commit: 5 } }]);
  return fixture;
}

function setAsideBytes({ fileSystem }: StoreFixture): number {
  const kept = [...fileSystem.files()].filter(([path]) => /\.aside-\d+\/.*\.seg$/.test(path));
  return kept.reduce((sum, [, bytes]) => sum + bytes.length, 0);
}

test("a crash at any call keeps the old replica or its files, and the successor gets nothing of it", async () => {
  const fixture = await withReplica();
  const { sizeBytes } = fixture.store.view(group);
  const random = new SeededRandom(1);
  const disks: ReturnType<StoreFixture["disk"]>[] = [];
  fixture.fileSystem.observer = () => {
    disks.push(fixture.disk());
    for (const keep of [0, 0.5]) {
      const fileSystem = fixture.fileSystem.afterPowerCut({ random, keep });
      disks.push({ fileSystem, keyValue: fixture.keyValue.image() });
    }
  };
  await fixture.store.dropGroup(group, { setAside: true });
  await fixture.store.createGroup(SUCCESSOR);
  await fixture.appendData(group, 1);
  await fixture.store.checkpoint();
  const seen = new Set<string>();
  for (const disk of disks) {
    const after = await StoreFixture.open({}, disk);
    const log = after.store.group(group);
    const replica = `epoch ${log?.descriptor.replicaEpoch}, ${log?.lastIndex} frames, term ${log?.hardState.term}`;
    seen.add(`${after.store.groups().length === 0 ? "none" : replica}; ${setAsideBytes(after)}`);
  }
  expect([...seen]).toEqual([
    "epoch 1, 5 frames, term 7; 0",
    `none; ${sizeBytes}`,
    `epoch 2, 0 frames, term 0; ${sizeBytes}`,
    `epoch 2, 1 frames, term 1; ${sizeBytes}`,
  ]);
});

test.each(["at run time", "at a start"])(
  "a replica found damaged %s is succeeded",
  async (when) => {
    const first = await withReplica();
    first.store.view(group).markDamaged("a flipped bit");
    await first.store.checkpoint();
    const fixture = when === "at a start" ? await first.restart() : first;
    await fixture.store.dropGroup(group, { setAside: true });
    await fixture.store.createGroup(SUCCESSOR);
    const after = await fixture.restart();
    expect(after.store.groups()).toEqual([{ group, descriptor: SUCCESSOR, state: "ready" }]);
    expect(setAsideBytes(after)).toBeGreaterThan(0);
  },
);

test("the files are kept when a full disk stops the drop and the successor finishes it", async () => {
  const fixture = await withReplica();
  fixture.fileSystem.observer = ({ operation, path }) => {
    if (path.endsWith("set-aside")) throw new FileSystemError("ENOSPC", operation, path);
  };
  await expect(fixture.store.dropGroup(group, { setAside: true })).rejects.toThrow("ENOSPC");
  fixture.fileSystem.observer = undefined;
  await fixture.store.createGroup(SUCCESSOR);
  expect(setAsideBytes(fixture)).toBeGreaterThan(0);
});

test("a purge removes the chosen replicas only", async () => {
  const fixture = await withReplica();
  const setAsideMs = fixture.time.wallMs();
  await fixture.store.dropGroup(group, { setAside: true });
  await fixture.store.createGroup(SUCCESSOR);
  expect(await fixture.store.purgeSetAside(() => false)).toEqual([]);
  const purged = await fixture.store.purgeSetAside(() => true);
  expect(purged).toEqual([{ group, replicaEpoch: 1, setAsideMs }]);
  expect(await fixture.fileSystem.list("/data/groups")).toEqual(["1-2"]);
});

test.each([
  ["at once", false],
  ["after a restart", true],
])(
  "a log that contradicts the cluster's keeps all its frames when it is dropped %s",
  async (_, isRestarted) => {
    const first = await withReplica();
    const { sizeBytes } = first.store.view(group);
    first.store.view(group).markDamaged(contradictionReason("another term"));
    await first.time.advanceAsync(10);
    const { store, fileSystem } = isRestarted ? await first.restart() : first;
    await store.dropGroup(group);
    expect(await store.purgeSetAside(() => true)).toEqual([]);
    const kept = [...fileSystem.files()].filter(([path]) => /\.kept\/.*\.seg$/.test(path));
    expect(kept.reduce((sum, [, bytes]) => sum + bytes.length, 0)).toBeGreaterThanOrEqual(
      sizeBytes,
    );
  },
);
