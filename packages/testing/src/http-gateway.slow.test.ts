import { expect, it } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

const DAY_MS = 86_400_000;

function post(url: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(url, { method: "POST", body: '{"cents":500}', headers });
}

it("serves HTTP on request, across a restart of the broker, until the cluster stops", async () => {
  await using cluster = await startTestCluster({ http: true });
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 1 });
  const url = `${cluster.httpUrl}/v1/topics/orders/records`;
  expect(await (await post(url)).json()).toMatchObject({ offset: "0" });
  await cluster.killBroker(1);
  await cluster.startBroker(1);
  expect(await (await post(url)).json()).toMatchObject({ offset: "1" });
  await cluster.stop();
  await expect(fetch(`${cluster.httpUrl}/healthz`)).rejects.toThrow("fetch failed");
});

it("has no httpUrl without the option", async () => {
  await using cluster = await startTestCluster();
  expect(cluster.httpUrl).toBeUndefined();
});

it("measures a job's delay with the virtual clock", async () => {
  const startAt = Date.UTC(2001, 0);
  await using cluster = await startTestCluster({ http: true, clock: "virtual", startAt });
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "mail" });
  await cluster.advance(10 * DAY_MS);
  const jobs = `${cluster.httpUrl}/v1/queues/mail/jobs`;
  const { job } = (await (await post(`${jobs}?delayMs=${DAY_MS}`)).json()) as { job: string };
  const status = async () => (await fetch(`${jobs}/${job}`)).json();
  expect(await status()).toMatchObject({ state: "delayed" });
  await cluster.advance(2 * DAY_MS);
  await expect.poll(status).toMatchObject({ state: "waiting" });
});

it("passes tokens on to a cluster with access control", async () => {
  await using cluster = await startTestCluster({ http: true });
  await using first = cluster.connect();
  await first.admin().createTopic({ name: "orders" });
  await first.access().init({ name: "admin", password: "correct horse" });
  await using admin = cluster.connect({ auth: { user: "admin", password: "correct horse" } });
  await admin.access().setMode("enforce");
  const { token } = await admin.access().createToken();
  const url = `${cluster.httpUrl}/v1/topics/orders/records`;
  expect((await post(url)).status).toBeOneOf([401, 403]);
  expect((await post(url, { authorization: `Bearer ${token}` })).status).toBe(200);
});

it("refuses a gateway for a client listener with TLS", async () => {
  const settings = { "listeners.client.tls.cert.file": "c", "listeners.client.tls.key.file": "k" };
  await expect(startTestCluster({ http: true, settings })).rejects.toMatchObject({
    code: "INVALID_CONFIG",
    message: expect.stringContaining("needs a client listener without TLS"),
  });
});
