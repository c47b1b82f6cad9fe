import { bytes, connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { grants, PASSWORD } from "../kit/clusters/enforced-cluster.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { GatewayProcess } from "../kit/http/gateway-process.ts";
import { eventsUntil } from "../kit/http/http-caller.ts";
import { releasedProgram } from "../kit/repository/releases.ts";

const OLD = releasedProgram("0.8.0", "the HTTP gateway with brokers of 0.8.0") ?? "";

it.skipIf(OLD === "")("the HTTP gateway serves every route with brokers of 0.8.0", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1 });
  cluster.broker(1).program = OLD;
  await cluster.startAll();
  await using first = connect({ brokers: cluster.addresses });
  await first.access().init({ name: "adm", password: PASSWORD });
  await using log = connect({
    brokers: cluster.addresses,
    auth: { user: "adm", password: PASSWORD },
  });
  await log.access().setMode("enforce");
  const rights = grants("read topic *", "write topic *", "read group *");
  await log.access().createUser({ name: "shop", grants: rights });
  const { token, id } = await log.access().createToken({ user: "shop" });
  await log
    .admin()
    .createTopic({ name: "carts", partitions: 1, keyIndex: true, deduplication: true });
  await log.admin().createQueue({ name: "echo", keepResultsMs: 600_000 });
  await using gateway = await GatewayProcess.start(["--brokers", cluster.addresses.join()]);
  const call = (path: string, body?: string, headers = {}) =>
    gateway.call(`/v1/${path}`, { token, body, headers });
  const streams = ["records", "events"].map((end) =>
    gateway.follow(`/v1/topics/carts/${end}?key=a`, { token }),
  );
  for (const stream of streams) await eventsUntil(stream, "caughtUp");

  const entity = "topics/carts/events?key=a";
  const append = () => call(`${entity}&expected=none`, "1", { "idempotency-key": "once" });
  const { revision } = await append();
  expect(await append()).toMatchObject({ status: 200, duplicate: true, revision });
  const batch = `topics/carts/events/batch?key=a&expected=${revision}`;
  expect(await call(batch, '{"value":2}\n{"value":3}')).toMatchObject({ status: 200 });
  expect(await call(batch, '{"value":0}')).toMatchObject({ status: 409 });
  await call("topics/carts/records?key=a", "4");
  await call("topics/carts/records/batch", '{"key":"a","value":5}');
  const records = [1, 2, 3, 4, 5].map((value) => ({ value }));
  expect(await call(`${entity}&from=${revision}`)).toMatchObject({ records });
  const { cursor } = await call("topics/carts/records?max=2");
  expect(await call(`topics/carts/records?cursor=${cursor}`)).toMatchObject({
    records: records.slice(2),
  });

  const worker = await log
    .queue({ name: "echo", result: bytes })
    .work({ handler: ({ value }) => value });
  const { results } = await call("queues/echo/jobs/batch", '{"value":17}');
  for (const { job } of [await call("queues/echo/jobs?delayMs=100", "17"), ...results]) {
    expect(await call(`queues/echo/jobs/${job}?waitMs=25000`)).toMatchObject({
      outcome: "done",
      result: { value: 17 },
    });
  }
  await worker.close();

  for (const stream of streams) {
    for (const data of records)
      expect((await eventsUntil(stream, "message")).at(-1)).toMatchObject({ data });
  }
  await log.access().revokeToken(id);
  for (const stream of streams) {
    expect((await eventsUntil(stream)).at(-1)).toMatchObject({
      name: "problem",
      data: { status: 401 },
    });
  }
});
