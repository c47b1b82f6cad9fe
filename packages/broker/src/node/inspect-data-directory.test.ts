import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { groupNumber, silentLogger, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { ManualTime, runsOn } from "@stratalog/base/testing";
import { STORED_METADATA_PREFIX } from "@stratalog/controller";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { type Frame, LogStore, NodeFileSystem } from "@stratalog/log-store";
import { createFrame } from "@stratalog/log-store/testing";
import { metadataFormat, topicByName } from "@stratalog/metadata";
import { ModelCluster } from "@stratalog/metadata/testing";
import { encodeTransactionEnd, testBatch } from "@stratalog/partition/testing";
import { patchBaseOffset, patchLeaderEpoch } from "@stratalog/record-batch";
import { StateSnapshotStore } from "@stratalog/state-machine";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { exportDataDirectory, inspectDataDirectory } from "./inspect-data-directory.ts";

let directory = "";

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "stratalog-inspect-"));
  await writeLog([threeRecords()]);
});

afterEach(async () => {
  await rm(directory, { recursive: true, force: true });
});

/** A batch or a command, without its place in the log. */
type Entry = Pick<Frame, "kind" | "span" | "payload">;

function threeRecords(): Entry {
  return { kind: "data", span: 3, payload: testBatch({ values: ["a", "b", "c"] }) };
}

/** Appends to the log of orders/2. */
async function writeLog(
  entries: readonly Entry[],
  { keep = false, number = 5, topicId = undefined as string | undefined } = {},
): Promise<void> {
  const keyValue = await LevelKeyValueStore.open(join(directory, "kv"));
  const time = new ManualTime();
  const store = await LogStore.open({
    fileSystem: new NodeFileSystem(),
    keyValue,
    clock: time,
    timers: time,
    logger: silentLogger,
    directory,
    walFileBytes: 64 * 1024,
    onFatal: (error) => {
      throw error;
    },
  });
  const group = groupNumber(number);
  const topic = { topic: "orders", partition: 2, ...(topicId && { topicId }) };
  if (store.group(group) === undefined) {
    await store.createGroup({ group, kind: "partition", replicaEpoch: 1, ...topic });
  }
  let { lastIndex: index, nextOffset } = store.view(group);
  const frames = entries.map((entry) => {
    const place = { term: 0, index: ++index, baseOffset: nextOffset };
    nextOffset += entry.span;
    if (entry.kind === "data") {
      patchBaseOffset(entry.payload, 0, place.baseOffset);
      patchLeaderEpoch(entry.payload, 0, place.term);
    }
    return createFrame({ ...entry, ...place });
  });
  await new Promise<void>((done) => store.write([{ group, frames }], done));
  if (keep) await store.dropGroup(group, { keep });
  await store.close();
  await keyValue.close();
}

async function allBytes(): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) found.set(path, (await readFile(path)).toString("base64"));
  }
  return found;
}

it("finds groups, segments and records, and changes nothing", async () => {
  const before = await allBytes();
  const values: string[] = [];
  const report = await exportDataDirectory(directory, ({ topic, partition, offset, value }) => {
    values.push(`${topic}-${partition}@${offset} ${Buffer.from(value ?? []).toString()}`);
  });
  expect(values).toEqual(["orders-2@0 a", "orders-2@1 b", "orders-2@2 c"]);
  expect(report.problems).toEqual([]);
  expect(report.groups[0]?.segments[0]).toMatchObject({ frames: 1, nextOffset: 3 });
  expect(await allBytes()).toEqual(before);
});

function batch(value: string, id = TRANSACTIONAL_PRODUCER_ID_MIN): Entry {
  const producer = { id, epoch: 0, sequence: 0, isTransactional: true };
  return { kind: "data", span: 1, payload: testBatch({ values: [value], producer }) };
}

function end(
  firstOffset: number,
  outcome: "committed" | "aborted",
  producerId = TRANSACTIONAL_PRODUCER_ID_MIN,
): Entry {
  const payload = encodeTransactionEnd({ producerId, firstOffset, outcome });
  return { kind: "command", span: 0, payload };
}

/** Flips a bit in each of some entries of the only segment. */
async function damage(...entries: readonly Entry[]): Promise<void> {
  const path = [...(await allBytes()).keys()].find((each) => each.endsWith(".seg"));
  const bytes = await readFile(path);
  for (const { payload } of entries) bytes[bytes.indexOf(payload) + payload.length - 1] ^= 1;
  await writeFile(path, bytes);
}

async function exportedValues(options: Parameters<typeof exportDataDirectory>[2]) {
  let values = "";
  const add = ({ value }) => void (values += Buffer.from(value ?? []).toString());
  const { holes, undecided } = await exportDataDirectory(directory, add, options);
  return { values, holes, undecided };
}

it("leaves out a transaction whose end may be a lost entry", async () => {
  const lost: Entry = { kind: "lost", span: 0, payload: new Uint8Array(0) };
  await writeLog([batch("d"), lost, batch("e"), end(4, "committed")]);
  const undecided = [{ offset: 3n, isExported: false }];
  expect(await exportedValues({})).toMatchObject({ values: "abce", undecided });
});

describe.each([false, true])("an export with holes (kept files: %s)", (keep) => {
  const place = { topic: "orders", partition: 2 };
  const options = { isKeptOnly: keep };

  it("continues behind each, and names its offsets", async () => {
    const entries = ["d", "e", "f", "g", "h"].map((value) => ({
      ...threeRecords(),
      payload: testBatch({ values: [value, value, value] }),
    }));
    await writeLog(entries, { keep });
    await damage(entries[0], entries[2], entries[4]);
    expect(await exportedValues(options)).toMatchObject({
      values: "abceeeggg",
      holes: [
        { ...place, fromOffset: 3, toOffset: 6 },
        { ...place, fromOffset: 9, toOffset: 12 },
        { ...place, fromOffset: 15, toOffset: keep ? undefined : 18 },
      ],
    });
  });

  it("leaves out the transactions whose end is lost, and has them on request", async () => {
    const other = TRANSACTIONAL_PRODUCER_ID_MIN + 1;
    const [abort, otherAbort, first] = [end(3, "aborted"), end(4, "aborted", other), batch("v")];
    const withLostEnds = [batch("x"), batch("y", other), abort, otherAbort];
    const withLostStart = [first, batch("w"), end(6, "aborted")];
    await writeLog([...withLostEnds, batch("d"), end(5, "committed"), ...withLostStart], { keep });
    await damage(abort, otherAbort, first);
    expect(await exportedValues(options)).toMatchObject({
      values: "abcd",
      undecided: [{ ...place, offset: 3n, isExported: false }],
    });
    expect((await exportedValues({ ...options, isUndecidedOnly: true })).values).toBe("xy");
  });
});

it("exports no aborted record, and says where an outcome is missing", async () => {
  await writeLog([batch("x"), end(3, "aborted"), batch("d"), end(4, "committed"), batch("e")]);
  let values = "";
  const report = await exportDataDirectory(directory, ({ value }) => {
    values += Buffer.from(value ?? []).toString();
  });
  expect(values).toBe("abcde");
  expect(report.undecided).toEqual([
    { topic: "orders", partition: 2, offset: 5n, isExported: true },
  ]);
});

it("exports the kept files of a topic that the cluster has lost, also while the broker runs", async () => {
  await writeLog([threeRecords()], { keep: true });
  const exported = async (options: Parameters<typeof exportDataDirectory>[2]) => {
    const places: string[] = [];
    await exportDataDirectory(
      directory,
      (one) => places.push(`${one.topic}/${one.partition}`),
      options,
    );
    return places;
  };
  const all = Array(6).fill("orders/2");
  expect(await exported({ isSetAsideOnly: true })).toEqual(all);
  const open = await LevelKeyValueStore.open(join(directory, "kv"));
  expect(await exported({ isKeptOnly: true })).toEqual(all);
  expect(await exported({ isKeptOnly: true, topics: ["other"] })).toEqual([]);
  await open.close();
});

it("keeps deleted and renamed topics apart from the topic that has their name now", async () => {
  const cluster = new ModelCluster([undefined]);
  for (const [at, value] of ["x", "y"].entries()) {
    cluster.createTopic("orders", 3);
    const { topicId } = topicByName(cluster.image, "orders")!;
    const entry: Entry = { kind: "data", span: 1, payload: testBatch({ values: [value] }) };
    await writeLog([entry], { number: 6 + at, topicId });
    cluster.run({ type: "delete-topic", name: "orders" });
  }
  cluster.run({ type: "undelete-topic", name: "orders", newName: "orders-old" });
  const keyValue = await LevelKeyValueStore.open(join(directory, "kv"));
  const data = metadataFormat.encodeSnapshot(cluster.image);
  await new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX).save({ index: 1, term: 0, data });
  await keyValue.close();

  const valuesOf = async (topic: string) => (await exportedValues({ topics: [topic] })).values;
  expect(await valuesOf("orders")).toBe("abc");
  expect(await valuesOf("orders(deleted)")).toBe("x");
  expect(await valuesOf("orders-old")).toBe("y");
  const { groups } = await exportDataDirectory(directory, () => {});
  expect(groups.map(({ descriptor }) => descriptor.topic)).toContain("orders-old");
});

it("names kept files whose topic it cannot tell, instead of skipping them", async () => {
  await writeLog([threeRecords()], { keep: true });
  const [folder] = await readdir(join(directory, "groups"));
  await truncate(join(directory, "groups", folder!, "set-aside"));
  const { problems } = await exportDataDirectory(directory, () => {}, { isKeptOnly: true });
  expect(problems).toMatchObject([{ message: expect.stringContaining("--set-aside") }]);
});

it("refuses what is no data directory", async () => {
  const report = inspectDataDirectory(join(directory, "groups"));
  await expect(report).rejects.toMatchObject({ code: "DIRECTORY_UNUSABLE" });
});

it.runIf(runsOn("Linux", "file locks"))("refuses a directory that is open", async () => {
  const open = await LevelKeyValueStore.open(join(directory, "kv"));
  await expect(inspectDataDirectory(directory)).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });
  await open.close();
  expect((await inspectDataDirectory(directory)).problems).toEqual([]);
});
