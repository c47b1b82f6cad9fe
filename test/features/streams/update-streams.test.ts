// Several entities change together, or not at all.
import { bytes } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster } from "@stratalog/testing";

let cluster;
let log;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});

afterAll(() => cluster.stop());

const deposit = (cents) => () => [cents];
const withdraw = (cents) => (account) => {
  if (account.cents < cents) throw new Error("insufficient funds");
  return [-cents];
};
const open = (topic, client = log) =>
  client.stream({
    topic,
    initial: () => ({ cents: 0 }),
    fold: (account, cents) => ((account.cents += cents), account),
  });
const transfer =
  (accounts, cents, id, [from, to] = ["ann", "bob"]) =>
  async (tx) => {
    const { state } = await tx.update(accounts, from, { id, decide: withdraw(cents) });
    await tx.update(accounts, to, { id, decide: deposit(cents) });
    return state.cents;
  };

/** Ann has 100 cents. `balances` also checks the cached states against the events. */
async function bank(partitions = 1) {
  const topic = `bank-${topicCount++}`;
  await log.admin().createTopic({ name: topic, partitions, keyIndex: true, deduplication: true });
  const accounts = open(topic);
  await accounts.update("ann", { decide: deposit(100) });
  const balance = async (key) => {
    const fresh = await open(topic).load(key);
    expect(await accounts.load(key)).toEqual(fresh);
    return fresh.state.cents;
  };
  const balances = () => Promise.all(["ann", "bob"].map(balance));
  return { topic, accounts, balances, outsider: log.stream({ topic }) };
}

describe("updateStreams", () => {
  it.each([30, 70])("stores a transfer of %i once, whatever its repeat decides", async (cents) => {
    const { topic, accounts, balances } = await bank();
    const at = (key, offset) => ({ key, topic, partition: 0, offset, revision: offset });
    expect(await log.updateStreams(transfer(accounts, cents, "t"))).toEqual({
      result: 100 - cents,
      written: [at("ann", 1n), at("bob", 2n)],
      duplicate: false,
    });
    const repeat = await log.updateStreams(transfer(accounts, cents, "t"));
    expect(repeat).toMatchObject({ duplicate: true, result: undefined });
    expect(repeat.written[0]).toMatchObject({ revision: 1n, offset: 2n });
    expect(await balances()).toEqual([100 - cents, cents]);
  });

  it("keeps the id of a command that has no events", async () => {
    const { accounts, balances } = await bank();
    for (const [run, events] of [[], [], [1]].entries()) {
      const { duplicate } = await log.updateStreams(async (tx) => {
        await tx.update(accounts, "ann", { id: "t", decide: () => events });
        tx.append(accounts, "bob", [5]);
      });
      expect(duplicate).toBe(run > 0);
    }
    expect(await balances()).toEqual([100, 5]);
  });

  it("counts an id under all of its keys, and under no others", async () => {
    const { accounts, balances } = await bank();
    const pay = (...keys) =>
      log.updateStreams((tx) => {
        for (const key of keys) tx.append(accounts, key, [1], { id: "t" });
      });
    expect((await pay("ann", "bob")).duplicate).toBe(false);
    const later = await Promise.all([pay("cy", "di"), pay("bob", "ann"), pay("ed", "flo")]);
    expect(later.map(({ duplicate }) => duplicate)).toEqual([false, true, false]);
    expect(await balances()).toEqual([101, 1]);
  });

  it("knows a repeat that shares only a later entity with the id", async () => {
    const { accounts, balances } = await bank();
    const book = (seat) =>
      log.updateStreams(async (tx) => {
        tx.append(accounts, seat, [1], { id: "t", expected: "none" });
        await tx.update(accounts, "ann", { id: "t", decide: withdraw(10) });
        await tx.update(accounts, "ann", { id: "t", decide: withdraw(1) });
      });
    expect((await book("seat-1")).duplicate).toBe(false);
    expect((await book("seat-2")).duplicate).toBe(true);
    expect(await balances()).toEqual([89, 0]);
  });

  it("takes more entities and ids than a request may name as their scope", async () => {
    const { accounts } = await bank();
    const payAll = () =>
      log.updateStreams((tx) => {
        for (let at = 0; at < 10_001; at++) tx.append(accounts, `${at}`, [1], { id: "t" });
      });
    expect((await payAll()).written).toHaveLength(10_001);
    const last = await accounts.append("10000", [1], { id: "t" });
    expect(last.duplicate).toBe(true);
  });

  it("never overdraws under contention", async () => {
    const { topic, accounts, balances } = await bank();
    const streams = [accounts, open(topic)];
    const calls = Array.from({ length: 30 }, (_none, at) =>
      log.updateStreams(transfer(streams[at % 2], 7)).then(
        () => "stored",
        ({ message }) => message,
      ),
    );
    expect(new Set(await Promise.all(calls))).toEqual(new Set(["stored", "insufficient funds"]));
    expect(await balances()).toEqual([2, 98]);
  });

  it.each(["updates", "transactions"])("is not starved by endless cached %s", async (kind) => {
    const { topic, accounts } = await bank();
    const command = { decide: deposit(1) };
    const done = new AbortController();
    const busy = ["ann", "bob"].map(async (key) => {
      while (!done.signal.aborted) {
        if (kind === "updates") await accounts.update(key, command);
        else await log.updateStreams((tx) => tx.update(accounts, key, command));
      }
    });
    const outcomes = await Promise.allSettled([
      log.updateStreams(transfer(accounts, 1), { attempts: 20 }),
      log.updateStreams(transfer(accounts, 0, undefined, ["bob", "ann"]), { attempts: 20 }),
      open(topic).update("ann", { ...command, attempts: 20 }),
    ]);
    done.abort();
    await Promise.all(busy);
    expect(outcomes.filter(({ status }) => status === "rejected")).toEqual([]);
  });

  it("lets other commands pass a retry that is stuck", async () => {
    const { accounts, outsider, balances } = await bank();
    await outsider.append("ann", [1]);
    let runs = 0;
    await log.updateStreams(async (tx) => {
      if (++runs === 2) await accounts.update("ann", { decide: deposit(1) });
      await transfer(accounts, 100)(tx);
    });
    expect(await balances()).toEqual([2, 100]);
  });

  it("neither refuses nor does nothing because of a stale cache", async () => {
    const { accounts, outsider } = await bank();
    const once = async (work) => (await log.updateStreams(work, { attempts: 1 })).result;
    await outsider.append("ann", [100]);
    expect(await once(transfer(accounts, 150))).toBe(50);
    await outsider.append("ann", [1]);
    expect((await once((tx) => tx.update(accounts, "ann", { decide() {} }))).state.cents).toBe(51);
  });

  it("shows a key its earlier events, through any stream object", async () => {
    const { topic, accounts, outsider, balances } = await bank();
    await log.updateStreams(async (tx) => {
      tx.append(outsider, "bob", [5], { expected: "none" });
      await transfer(open(topic), 100)(tx);
      await transfer(accounts, 105, undefined, ["bob", "ann"])(tx);
      tx.append(accounts, "bob", [1], { expected: "some" });
    });
    expect(await balances()).toEqual([105, 1]);
    const twice = (tx) => Promise.all([transfer(accounts, 70)(tx), transfer(accounts, 70)(tx)]);
    await expect(log.updateStreams(twice)).rejects.toThrow("insufficient");
  });

  it.each([
    ["cached", null, 41],
    ["cached with an undefined field", undefined, 41],
    ["uncached, after its first steps", new Date(0), 85],
  ])("folds each event of many updates once: %s", async (_name, closedAt, foldCount) => {
    const { topic } = await bank();
    let folds = 0;
    const fold = (account, cents) => (folds++, (account.cents += cents), account);
    const accounts = log.stream({ topic, initial: () => ({ cents: 0, closedAt }), fold });
    const states = [];
    await log.updateStreams(async (tx) => {
      while (states.length < 20) {
        tx.append(accounts, "ann", [1]);
        states.push((await tx.update(accounts, "ann", { decide: withdraw(2) })).state);
      }
    });
    expect(states.map(({ cents }) => cents)).toEqual(states.map((_state, at) => 99 - at));
    expect(folds).toBe(foldCount);
  });

  it("that stores nothing lets a view wait for what it has read", async () => {
    const { topic, accounts } = await bank();
    const view = await log.materialize({ topic, fold: (count = 0) => count + 1 });
    const reads = [
      (tx) => tx.update(accounts, "bob", { decide() {} }),
      (tx) => tx.expect(accounts, "bob", "some"),
    ];
    for (const [at, read] of reads.entries()) {
      await accounts.append("bob", [1]);
      const result = await log.updateStreams(read);
      await view.waitFor(at === 0 ? result : JSON.stringify(result));
      expect([result.written, view.get("bob")]).toEqual([[], at + 1]);
      expect(JSON.parse(JSON.stringify(new Proxy(result, {}))).written).toEqual([]);
    }
  });

  it("runs again when an entity that it has only read changes", async () => {
    const { accounts, outsider, balances } = await bank();
    await log.updateStreams(async (tx) => {
      const { state, revision } = await accounts.load("ann");
      tx.expect(accounts, "ann", revision);
      if (state.cents < 103) await outsider.append("ann", [1]);
      tx.append(accounts, "bob", [state.cents]);
    });
    expect(await balances()).toEqual([103, 103]);
  });

  it("gives up a condition that cannot come true", async () => {
    const { accounts } = await bank();
    let runs = 0;
    const claim = (tx) => (runs++, tx.append(accounts, "ann", [1], { expected: "none" }));
    const conflict = { code: "WRONG_EXPECTED_REVISION", details: { key: "ann" } };
    await expect(log.updateStreams(claim)).rejects.toMatchObject(conflict);
    expect(runs).toBe(2);
  });

  it("stores nothing after a mistake", async () => {
    const { topic, accounts, outsider, balances } = await bank();
    const mistakes = {
      "await each": (tx) => void tx.update(accounts, "ann", { decide: withdraw(1) }),
      insufficient: (tx) => transfer(accounts, 500)(tx).catch(() => {}),
      "at least one event": (tx) => tx.append(accounts, "ann", []),
      "different topics": (tx) => tx.append(open("elsewhere"), "ann", [1]),
      "same client": (tx) => tx.append(open(topic, cluster.connect()), "ann", [1]),
      "fold is missing": (tx) => tx.update(outsider, "ann", { decide: deposit(1) }),
      "expected is undefined": (tx) => tx.expect(accounts, "ann", undefined),
      "revision 7 was": (tx) => tx.update(accounts, "ann", { decide: deposit(1), expected: 7 }),
      exists: (tx) => tx.append(accounts, "bob", [1], { expected: "none" }),
    };
    for (const [message, mistake] of Object.entries(mistakes)) {
      const work = (tx) => (tx.append(accounts, "bob", [1]), mistake(tx));
      await expect(log.updateStreams(work)).rejects.toThrow(message);
    }
    const { result: ended } = await log.updateStreams((tx) => tx);
    expect(() => ended.append(accounts, "bob", [1])).toThrow("after its function");
    await expect(transfer(accounts, 1)(ended)).rejects.toThrow("after its function");
    expect(await balances()).toEqual([100, 0]);
  });

  it("refuses a topic with several partitions, even for one key", async () => {
    const { accounts } = await bank(2);
    const work = transfer(accounts, 1, "t", ["ann", "ann"]);
    await expect(log.updateStreams(work)).rejects.toThrow("partition");
  });

  it("stops at an abort, and finishes before its client closes", async () => {
    const { topic, accounts, balances } = await bank();
    const stop = new AbortController();
    const work = async (tx) => (await transfer(accounts, 1)(tx), stop.abort());
    const aborted = log.updateStreams(work, { signal: stop.signal });
    await expect(aborted).rejects.toMatchObject({ code: "ABORTED" });
    const client = cluster.connect();
    await Promise.all([client.updateStreams(transfer(open(topic, client), 70)), client.close()]);
    expect(await balances()).toEqual([30, 70]);
  });
});

describe("tx.delete", () => {
  it("deletes together with the other writes, or not at all", async () => {
    const { topic, accounts, outsider, balances } = await bank();
    const view = await log.materialize({
      topic,
      fold: (_old, record) => record.text() ?? undefined,
    });
    const moveTo = (key) => (tx) => {
      tx.append(accounts, key, [100], { expected: "none" });
      tx.delete(accounts, "ann", { expected: 0n });
    };
    await outsider.append("taken", [1]);
    const conflict = (key) => ({ code: "WRONG_EXPECTED_REVISION", details: { key } });
    await expect(log.updateStreams(moveTo("taken"))).rejects.toMatchObject(conflict("taken"));
    expect(await balances()).toEqual([100, 0]);
    const moved = await log.updateStreams(moveTo("bob"));
    expect(moved.written).toMatchObject([
      { key: "bob", revision: 2n, offset: 2n },
      { key: "ann", revision: "none", offset: 3n },
    ]);
    await view.waitFor(moved);
    expect([view.get("ann"), view.get("bob")]).toEqual([undefined, "100"]);
    await expect(log.updateStreams(moveTo("cy"))).rejects.toMatchObject(conflict("ann"));
    expect(await balances()).toEqual([0, 100]);
  });

  it("replaces a history by its balance, and loses no event that comes in between", async () => {
    const { topic, accounts, outsider, balances } = await bank();
    const other = open(topic);
    await other.load("ann");
    let runs = 0;
    const { written } = await log.updateStreams(async (tx) => {
      const { state, revision } = await accounts.load("ann");
      if (++runs === 1) await outsider.append("ann", [5]);
      tx.delete(accounts, "ann", { expected: revision });
      tx.append(accounts, "ann", [state.cents], { expected: "none" });
    });
    expect(await accounts.read("ann")).toMatchObject({ events: [105], revision: 3n });
    expect(written).toMatchObject([{ revision: 3n }]);
    expect((await other.update("ann", { decide: deposit(1) })).state.cents).toBe(106);
    expect(await balances()).toEqual([106, 0]);
  });

  it("lets later commands start from nothing, and caches what they leave", async () => {
    const { topic, outsider } = await bank();
    let folds = 0;
    const accounts = log.stream({ topic, initial: () => 0, fold: (sum, n) => (folds++, sum + n) });
    const { result } = await log.updateStreams(async (tx) => {
      const before = await tx.update(accounts, "ann", { decide: deposit(1) });
      tx.delete(outsider, "ann", { expected: "some" });
      const empty = await tx.update(accounts, "ann", { decide() {}, expected: "none" });
      tx.append(outsider, "ann", [7]);
      const after = await tx.update(accounts, "ann", { decide: deposit(2), expected: "some" });
      return [before.state, empty.state, after.state];
    });
    expect(result).toEqual([101, 0, 9]);
    folds = 0;
    expect(await accounts.load("ann")).toEqual({ state: 9, revision: 4n, count: 2 });
    expect(folds).toBe(0);
  });

  it("does not refuse a deletion because of a stale cache", async () => {
    const { accounts, outsider, balances } = await bank();
    await outsider.append("ann", [-100]);
    await log.updateStreams(async (tx) => {
      const { state } = await tx.update(accounts, "ann", { decide() {} });
      tx.delete(accounts, "ann");
      await tx.update(accounts, "ann", { decide() {} });
      if (state.cents > 0) throw new Error("the account is not empty");
    });
    expect(await accounts.load("ann")).toMatchObject({ revision: "none" });
    expect(await balances()).toEqual([0, 0]);
  });

  it("does not delete again when it is repeated with its id", async () => {
    const { accounts, balances } = await bank();
    const close = (tx) => tx.delete(accounts, "ann", { id: "close", headers: { by: "bob" } });
    await log.updateStreams(close);
    await accounts.append("ann", [3]);
    const repeat = await log.updateStreams(close);
    expect(repeat).toMatchObject({ duplicate: true, written: [{ revision: 2n }] });
    expect((await accounts.read("ann")).records[1].header("by")).toBe("bob");
    expect(await balances()).toEqual([3, 0]);
  });

  it("removes the snapshot, but only if the transaction is stored", async () => {
    const { topic } = await bank();
    const snapshots = { topic: `${topic}-snapshots` };
    await log.admin().createTopic({ name: snapshots.topic, keyIndex: true });
    const options = { topic, snapshots, snapshotEvery: 1, initial: () => 0, fold: (a, b) => a + b };
    const first = log.stream(options);
    await first.load("ann");
    await first.close();
    const [accounts, stored] = [log.stream(options), log.stream({ ...snapshots, value: bytes })];
    const remove = (expected) =>
      log.updateStreams((tx) => tx.delete(accounts, "ann", { expected }));
    await expect(remove(7)).rejects.toThrow("revision");
    expect((await stored.last("ann")).revision).toBe(0n);
    await remove(0);
    expect((await stored.last("ann")).revision).toBe("none");
  });

  it("stores nothing after a mistake", async () => {
    const { accounts, balances } = await bank();
    const mistakes = {
      "revision some was": (tx) => tx.append(accounts, "ann", [1], { expected: "some" }),
      "expected is undefined": (tx) => tx.delete(accounts, "bob", { expected: undefined }),
      'write "expected"': (tx) => tx.delete(accounts, "bob", { Expected: 1 }),
      "pass it to updateStreams": (tx) =>
        tx.delete(accounts, "bob", { signal: new AbortController().signal }),
    };
    for (const [message, mistake] of Object.entries(mistakes)) {
      const work = (tx) => (tx.delete(accounts, "ann"), mistake(tx));
      await expect(log.updateStreams(work)).rejects.toThrow(message);
    }
    expect(await balances()).toEqual([100, 0]);
  });
});
