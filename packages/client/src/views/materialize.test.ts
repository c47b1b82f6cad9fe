// Views against brokers that speak real gRPC on loopback.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import { openLevelSnapshotStore } from "../level/index.ts";
import { FakeCluster } from "../testing/index.ts";
import type { Stratalog } from "../api/stratalog.ts";
import type { MaterializeOptions } from "./materialize-options.ts";
import type { MaterializedView } from "./materialized-view.ts";
import { MemorySnapshotStore, type SnapshotStore } from "./snapshot-store.ts";

let cluster: FakeCluster;
let log: Stratalog;

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  cluster.createTopic("accounts", 3);
  log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
});

afterEach(async () => {
  await log.close({ timeoutMs: 500 }).catch(() => {});
  await cluster.stop();
});

interface Account {
  readonly balance: number;
  readonly entries: number;
}

/** Amounts for seven accounts in turn; 0 closes the account. */
async function book(from: number, to: number): Promise<void> {
  const producer = log.producer({ maxBatchBytes: 300 });
  for (let index = from; index < to; index++) {
    const amount = index % 50 === 49 ? 0 : index;
    await producer.enqueue({ topic: "accounts", key: `a${index % 7}`, value: { amount } });
  }
  await producer.close();
}

function balance(state: Account | undefined, amount: number): Account | undefined {
  if (amount === 0) return undefined;
  return { balance: (state?.balance ?? 0) + amount, entries: (state?.entries ?? 0) + 1 };
}

const accounts: MaterializeOptions<Account> = {
  topic: "accounts",
  name: "balances",
  fold: (state, record) => balance(state, record.json<{ amount: number }>().amount),
};

/** The expected result of the fold, computed without a log. */
function expected(count: number): ReadonlyMap<string, Account> {
  const states = new Map<string, Account>();
  for (let index = 0; index < count; index++) {
    const key = `a${index % 7}`;
    const next = balance(states.get(key), index % 50 === 49 ? 0 : index);
    if (next === undefined) states.delete(key);
    else states.set(key, next);
  }
  return states;
}

function statesOf(view: MaterializedView<Account>): ReadonlyMap<string, Account> {
  return new Map(view);
}

describe("a view", () => {
  test("has the folded states, and continues with refresh", async () => {
    await book(0, 120);
    const view = await log.materialize(accounts);
    expect(statesOf(view)).toEqual(expected(120));
    expect(view.get(new TextEncoder().encode("a3"))).toEqual(expected(120).get("a3"));
    await book(120, 200);
    expect(statesOf(view)).toEqual(expected(120));
    await Promise.all([view.refresh(), view.refresh()]);
    expect(statesOf(view)).toEqual(expected(200));
    expect(view.foldedCount).toBe(200);
    const total = Object.values(view.offsets).reduce((sum, offset) => sum + offset, 0n);
    expect(total).toBe(200n);
  });

  test("stops at the given place, and refuses to go back", async () => {
    await book(0, 30);
    const to = { offsets: { 0: 2, 1: 2, 2: 2 } };
    const view = await log.materialize({ ...accounts, to });
    expect(view.foldedCount).toBeLessThanOrEqual(6);
    await view.refresh();
    expect(statesOf(view)).toEqual(expected(30));
    await expect(view.refresh({ to })).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  });

  test("uses keyOf, and refuses records without a key by default", async () => {
    await log.producer().sendBatch({
      topic: "accounts",
      records: [{ value: { amount: 1 } }, { value: { amount: 2 } }, { value: { amount: 3 } }],
    });
    await expect(log.materialize(accounts)).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    const keyOf: MaterializeOptions<Account>["keyOf"] = (record) => {
      const { amount } = record.json<{ amount: number }>();
      return amount === 2 ? null : "all";
    };
    const view = await log.materialize({ ...accounts, keyOf });
    expect(view.get("all")).toEqual({ balance: 4, entries: 2 });
  });

  test("refuses a store without a name, and an end for a live view", async () => {
    const { topic, fold } = accounts;
    const unnamed = log.materialize({ topic, fold, store: new MemorySnapshotStore() });
    await expect(unnamed).rejects.toThrow('pass name: "accounts"');
    const ending = log.materialize({ topic, fold, follow: true, to: { offset: 1 } });
    await expect(ending).rejects.toThrow("to cannot be a position");
  });

  test("continues after skipped records that retention has deleted", async () => {
    await book(0, 30);
    const store = new MemorySnapshotStore();
    const keyOf: MaterializeOptions<Account>["keyOf"] = (record) =>
      record.json<{ amount: number }>().amount < 30 ? record.keyText() : null;
    await log.materialize({ ...accounts, keyOf, store });
    await book(30, 49);
    await log.materialize({ ...accounts, keyOf, store });
    for (const partition of cluster.topics.get("accounts") ?? []) partition.start = partition.end;
    const view = await log.materialize({ ...accounts, keyOf, store });
    expect(statesOf(view)).toEqual(expected(30));
  });

  test("stays as it was before a record that its fold throws at", async () => {
    await book(0, 20);
    let isBroken = true;
    const fold: MaterializeOptions<Account>["fold"] = (state, record) => {
      const { amount } = record.json<{ amount: number }>();
      if (isBroken && amount === 13) throw new Error("cannot fold 13");
      return balance(state, amount);
    };
    const store = new MemorySnapshotStore();
    const options = { ...accounts, fold, store, snapshotEvery: 1 };
    await expect(log.materialize(options)).rejects.toThrow("cannot fold 13");
    isBroken = false;
    const view = await log.materialize(options);
    expect(statesOf(view)).toEqual(expected(20));
  });
});

describe.each(["memory", "level"] as const)("a snapshot in %s", (kind) => {
  let directory: string;
  let store: SnapshotStore & Partial<AsyncDisposable>;
  let kept: MemorySnapshotStore | undefined;

  /** The store as the next process finds it. */
  async function reopen(): Promise<void> {
    if (kind === "memory") {
      kept ??= new MemorySnapshotStore();
      store = kept;
      return;
    }
    await store?.[Symbol.asyncDispose]?.();
    store = await openLevelSnapshotStore(directory);
  }

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "stratalog-view-"));
    kept = undefined;
    await reopen();
  });

  afterEach(async () => {
    await store[Symbol.asyncDispose]?.();
    await rm(directory, { recursive: true, force: true });
  });

  test("resumes from a snapshot with the same result", async () => {
    await book(0, 150);
    const options = { ...accounts, store, snapshotEvery: 20 };
    await log.materialize(options);
    await book(150, 240);
    await reopen();
    const resumed = await log.materialize({ ...options, store });
    expect(resumed.foldedCount).toBe(90);
    expect(resumed.resumedKeys).toBe(expected(150).size);
    expect(statesOf(resumed)).toEqual(expected(240));
  });

  test("continues after an interrupted fold", async () => {
    await book(0, 240);
    const cut = new AbortController();
    let count = 0;
    const fold: MaterializeOptions<Account>["fold"] = (state, record) => {
      if (++count === 100) cut.abort();
      return accounts.fold(state, record);
    };
    const options = { ...accounts, fold, store, snapshotEvery: 10, bufferBytes: 2_000 };
    await expect(log.materialize({ ...options, signal: cut.signal })).rejects.toMatchObject({
      code: "ABORTED",
    });
    await reopen();
    const resumed = await log.materialize({ ...options, store });
    expect(resumed.foldedCount).toBeLessThan(240);
    expect(statesOf(resumed)).toEqual(expected(240));
  });

  test("ignores a snapshot of another fold or of a recreated topic", async () => {
    await book(0, 50);
    await log.materialize({ ...accounts, store });
    const anew = await log.materialize({ ...accounts, store, version: 2 });
    expect([anew.resumedKeys, anew.foldedCount]).toEqual([0, 50]);
    const other = await log.materialize({ ...accounts, store, version: 2, name: "other" });
    expect([other.resumedKeys, other.foldedCount]).toEqual([0, 50]);
    expect(statesOf(other)).toEqual(expected(50));
  });

  test("refuses to continue when retention has deleted its next records", async () => {
    await book(0, 50);
    await log.materialize({ ...accounts, store });
    await book(50, 100);
    for (const partition of [0, 1, 2]) {
      const place = cluster.partition("accounts", partition);
      place.start = place.end;
    }
    await expect(log.materialize({ ...accounts, store })).rejects.toMatchObject({
      code: "OFFSET_OUT_OF_RANGE",
    });
  });
});

describe("a directory of snapshots", () => {
  test("refuses a second process", async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-view-"));
    const store = await openLevelSnapshotStore(directory);
    await expect(openLevelSnapshotStore(directory)).rejects.toMatchObject({
      code: "DIRECTORY_IN_USE",
    });
    await expect(store.load("")).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    await store.close();
    await rm(directory, { recursive: true, force: true });
  });
});
