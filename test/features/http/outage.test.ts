// The HTTP gateway while its cluster cannot answer. The test waits for the gateway's time limits.
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { eventsUntil } from "../../kit/http/http-caller.ts";
import { runsLong } from "../../kit/long-tests.ts";

const runs = runsLong("the HTTP gateway in an outage", "it waits for time limits");

it.skipIf(!runs).each([
  ["all brokers are down", [1, 2, 3], "SIGKILL"],
  ["no partition has a leader", [1, 2], "SIGKILL"],
  ["all brokers hang", [1, 2, 3], "SIGSTOP"],
])("every request ends and streams go on afterwards, when %s", async (_what, ids, signal) => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  for (const name of ["used", "unused"]) {
    await log.admin().createTopic({ name, partitions: 1, keyIndex: true });
    await log.admin().createQueue({ name });
  }
  await using gateway = await GatewayProcess.start(["--brokers", cluster.addresses.join()]);
  const { job } = await gateway.call("/v1/queues/used/jobs", { body: "0" });
  const streams = ["records", "events?key=a"].map((end) =>
    gateway.follow(`/v1/topics/used/${end}`),
  );
  for (const stream of streams) await eventsUntil(stream, "caughtUp");
  const appendAndFollow = async (value: number) => {
    const answer = await gateway.call("/v1/topics/used/events?key=a", { body: `${value}` });
    expect(answer).toMatchObject({ status: 200 });
    for (const stream of streams) {
      for (let data; data?.value !== value;) {
        const event = (await eventsUntil(stream, "message")).at(-1);
        expect(event).toMatchObject({ name: "message" });
        ({ data } = event);
      }
    }
  };
  // After this, the streams are waiting for new records, and no longer starting to.
  await appendAndFollow(-1);
  const wait = gateway.call(`/v1/queues/used/jobs/${job}?waitMs=25000`);
  await expect.poll(() => gateway.gauge("open_requests")).toBe(4);

  const brokers = ids.map((id) => cluster.broker(id));
  for (const broker of brokers) broker.signal(signal);
  const writes = ["used", "unused"]
    .flatMap((name) => [`topics/${name}/records`, `topics/${name}/events`, `queues/${name}/jobs`])
    .map((path, n) => gateway.call(`/v1/${path}?key=private`, { body: `${n + 1}` }));
  const reads = [
    "topics/used/records?waitMs=25000&from=latest",
    "topics/unused/records",
    "topics/used/events?key=private",
    `queues/used/jobs/${job}?waitMs=25000`,
  ].map((path) => gateway.call(`/v1/${path}`));
  // Under another name, the gateway first asks for the access mode.
  const named = gateway.call("/v1/topics/used/records", { headers: { host: "other.test" } });
  const failures = await Promise.all(writes);
  for (const { status, outcomeUnknown } of failures)
    expect(status).toBe(outcomeUnknown ? 504 : 503);
  for (const { status } of await Promise.all([wait, ...reads]))
    expect([200, 503]).toContain(status);
  expect([421, 503]).toContain((await named).status);
  expect(await gateway.call("/healthz")).toMatchObject({ status: 200 });

  if (signal === "SIGSTOP") for (const broker of brokers) broker.signal("SIGCONT");
  else await Promise.all(brokers.map((broker) => broker.start()));
  await appendAndFollow(-2);
  for (const topic of ["used", "unused"]) {
    for await (const { value } of log.replay({ topic })) {
      expect(failures[Number(Buffer.from(value)) - 1]?.outcomeUnknown).not.toBe(false);
    }
  }
  expect(gateway.log).toContain("a request failed");
  expect(gateway.log).not.toContain("private");
});
