import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { openLedger, requestTransfer, runTransfers } from "./transfer-saga.ts";

let cluster: TestCluster;
let log: Stratalog;
let ledger: Awaited<ReturnType<typeof openLedger>>;

beforeEach(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect();
  ledger = await openLedger(log);
  for (const key of ["ann", "bob"])
    await ledger.accounts.append(key, [{ type: "Opened", cents: 100 }]);
});

afterEach(async () => {
  await log.close();
  await cluster.stop();
});

const send = (id: string, cents: number) =>
  requestTransfer(ledger, id, { from: "ann", to: "bob", cents });
const statusOf = async (id: string) => (await ledger.transfers.load(id)).state?.status;
const balances = () =>
  Promise.all(["ann", "bob"].map(async (key) => (await ledger.accounts.load(key)).state.cents));

test("pays once with two competing groups, and with a third one 400 days later", async () => {
  const ids = Array.from({ length: 20 }, (_, n) => `t-${n}`);
  for (const id of [...ids, ...ids]) await send(id, 3);
  for (const group of ["a", "b"]) void runTransfers(log, await openLedger(log), group);
  for (const id of ids) await expect.poll(() => statusOf(id)).toBe("Completed");
  await cluster.advance(400 * 86_400_000);
  void runTransfers(log, await openLedger(log), "c");
  await log.admin().waitForGroup("c", { topic: "transfers", to: "end" });
  expect(await balances()).toEqual([40, 160]);
  for (const id of ids) expect((await ledger.transfers.load(id)).count).toBe(3);
});

test.each([
  ["a debit", 30, "Completed", [570, 130]],
  ["a refusal", 300, "Declined", [600, 100]],
])(
  "keeps to %s after a crash before the transfer has recorded it",
  async (_, cents, status, after) => {
    await send("t-1", cents);
    vi.spyOn(ledger.transfers, "update").mockImplementationOnce(async () => {
      await ledger.accounts.append("ann", [{ type: "Booked", step: "salary", cents: 500 }]);
      throw new Error("crash");
    });
    void runTransfers(log, ledger);
    await expect.poll(() => statusOf("t-1")).toBe(status);
    expect(await balances()).toEqual(after);
  },
);

test("returns the money that a closed account refuses", async () => {
  await ledger.accounts.append("bob", [{ type: "Closed" }]);
  await send("t-1", 30);
  void runTransfers(log, ledger);
  await expect.poll(() => statusOf("t-1")).toBe("Refunded");
  expect(await balances()).toEqual([100, 100]);
});

test("does not create a deleted account again", async () => {
  await send("t-1", 30);
  await ledger.accounts.delete("bob");
  void runTransfers(log, ledger);
  await expect.poll(() => statusOf("t-1")).toBe("Refunded");
  expect(await balances()).toEqual([100, 0]);
  await expect(send("t-2", 30)).rejects.toThrow("there is no account bob");
});
