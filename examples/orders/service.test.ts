import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { PGlite } from "@electric-sql/pglite";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { startService, toToken } from "./service.ts";
import { testPool } from "./test-pool.ts";

const HOUR_MS = 3_600_000;
const email = "ann@example.com";
const database = await PGlite.create();
const pool = testPool(database);

let cluster: TestCluster;
let log: Stratalog;
let service: Awaited<ReturnType<typeof serve>>;

async function serve() {
  const client = cluster.connect();
  const { app, finished } = await startService(client, pool, HOUR_MS);
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: () => Promise.all([once(server.close(), "close"), client.close(), finished]),
  };
}

async function call(method: string, path: string, body?: object) {
  const headers = { "content-type": "application/json" };
  const response = await fetch(service.url + path, { method, headers, body: JSON.stringify(body) });
  return { status: response.status, text: await response.text() };
}

const get = async (path: string) => JSON.parse((await call("GET", path)).text);
const list = (after?: string) => get(`/orders?email=${email}${after ? `&after=${after}` : ""}`);
const deliver = (id: string) => call("PUT", `/deliveries/${id}`, { item: "tea", quantity: 5 });
const place = (id: string, quantity = 2) =>
  call("PUT", `/orders/${id}`, { email, item: "tea", quantity });
const pay = (id: string) => call("PUT", `/orders/${id}/payment`);
const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 50_000 });
const reaches = (id: string, status: string) =>
  eventually(async () =>
    expect(await list()).toContainEqual(expect.objectContaining({ id, status })),
  );

async function order(status: "reserved" | "rejected", quantity?: number): Promise<string> {
  const id = randomUUID();
  await place(id, quantity);
  await reaches(id, status);
  return id;
}

/** Waits until the process manager has handled every event and deadline. */
async function settle(): Promise<void> {
  await log.admin().waitForGroup("checkout", { topic: "orders", to: "end" });
  const deadlines = log.queue({ name: "deadlines" });
  const none = { waiting: 0, delayed: 0, locked: 0, retrying: 0, dead: 0 };
  await eventually(async () => expect(await deadlines.counts()).toMatchObject(none));
}

beforeEach(async () => {
  await pool.query("DROP TABLE IF EXISTS orders, stratalog_offsets");
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect();
  service = await serve();
  await deliver("d-1");
});

afterEach(async () => {
  await Promise.all([service.stop(), log.close()]);
  await cluster.stop();
});

afterAll(async () => {
  await pool.end();
  await database.close();
});

test("a query shows the caller's own write, and a repeated command counts once", async () => {
  const id = randomUUID();
  const { text: token } = await place(id);
  expect(Buffer.from(token, "base64url").toString()).not.toContain(email);
  expect(await list(token)).toMatchObject([{ id, item: "tea", quantity: 2 }]);
  await Promise.all([place(id), place(id.toUpperCase()), deliver("d-1")]);
  await reaches(id, "reserved");
  for (const { text } of await Promise.all([pay(id), pay(id)])) {
    expect(await list(text)).toMatchObject([{ id, status: "paid" }]);
  }
  expect(await get("/stock/tea")).toEqual({ count: 3 });
});

test("concurrent orders never take more than is in stock", async () => {
  await Promise.all([1, 2, 3, 4].map(() => place(randomUUID())));
  await eventually(async () => {
    const statuses = (await list()).map(({ status }: { status: string }) => status);
    expect(statuses.toSorted()).toEqual(["rejected", "rejected", "reserved", "reserved"]);
  });
  expect(await get("/stock/tea")).toEqual({ count: 1 });
});

test("only an unpaid order expires, and a reset of the process changes nothing", async () => {
  const [paid, unpaid] = [await order("reserved"), await order("reserved")];
  const erased = await order("rejected");
  await Promise.all([pay(paid), call("DELETE", `/orders/${erased}`)]);
  await cluster.advance(2 * HOUR_MS);
  await reaches(unpaid, "expired");
  expect(await pay(unpaid)).toEqual({ status: 409, text: '{"error":"the order is expired"}' });
  await settle();
  expect(await get("/stock/tea")).toEqual({ count: 3 });

  await service.stop();
  await log.admin().deleteGroup("checkout");
  service = await serve();
  await settle();
  expect(await get("/stock/tea")).toEqual({ count: 3 });
  expect([(await pay(paid)).status, (await pay(erased)).status]).toEqual([200, 404]);
});

test("an erasure reaches the table and the log, and a late request does not undo it", async () => {
  const id = await order("reserved");
  expect((await call("DELETE", `/orders/${id}`)).status).toBe(409);
  await pay(id);
  const { text: token } = await call("DELETE", `/orders/${id}`);
  expect(await list(token)).toEqual([]);
  expect(await get(`/erasures/${token}`)).toEqual({ isErased: false });
  await cluster.advance(7 * 24 * HOUR_MS);
  await eventually(async () => expect(await get(`/erasures/${token}`)).toEqual({ isErased: true }));
  expect((await place(id)).status).toBe(409);
  expect((await call("DELETE", `/orders/${id}`)).status).toBe(200);
  for (const topic of ["orders", "stock", "deadlines"]) {
    for await (const record of log.replay({ topic }))
      expect(record.text() ?? "").not.toContain(email);
  }
});

test("an event of a newer version's type changes nothing", async () => {
  const id = await order("reserved");
  const written = await log.stream({ topic: "orders" }).append(id, [{ type: "wrapped" }]);
  expect(await list(toToken(written))).toMatchObject([{ id, status: "reserved" }]);
  expect(await list((await pay(id)).text)).toMatchObject([{ id, status: "paid" }]);
  await log.admin().waitForGroup("checkout", { to: written });
});

test("a token can also name the writes of updateStreams", async () => {
  const notes = log.stream({ topic: "stock" });
  const written = await log.updateStreams((tx) => tx.append(notes, "note", [{ text: "counted" }]));
  const position = JSON.parse(Buffer.from(toToken(written), "base64url").toString());
  expect(position.written).toMatchObject([{ topic: "stock", partition: 0 }]);
});

test("bad requests are refused", async () => {
  const responses = await Promise.all([
    place("ann"),
    place(randomUUID(), -1),
    call("GET", `/orders?email=${email}&after=nonsense`),
    call("DELETE", `/orders/${randomUUID()}`),
  ]);
  expect(responses.map(({ status }) => status)).toEqual([400, 400, 400, 404]);
});
