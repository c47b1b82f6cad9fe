// A connection has stream ids for about a billion calls. Here each one begins near their end.
import type { ClientHttp2Session } from "node:http2";
import http2 from "node:http2";
import { syncBuiltinESMExports } from "node:module";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished, vi } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const IDS_LEFT = 10;

it("a client replaces connections before their stream ids run out", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 1 });
  const sessions: ClientHttp2Session[] = [];
  const { connect: dial } = http2;
  const spy = vi.spyOn(http2, "connect").mockImplementation((...given) => {
    const session = dial(...given);
    sessions.push(session);
    return session.prependOnceListener("connect", () => {
      session.setNextStreamID(2 ** 31 - 1 - 2 * IDS_LEFT);
    });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  const warn = vi.fn();
  await using log = connect({ brokers: cluster.addresses, logger: { warn } });
  await log.admin().createTopic({ name: "orders", partitions: 1 });
  await log.producer().send({ topic: "orders", value: 1 });
  for (let count = 0; count < 2 * IDS_LEFT; count++) {
    await log.admin().alterConfig("orders", { set: { "retention.ms": String(1e9 + count) } });
    for await (const { offset } of log.replay({ topic: "orders" })) expect(offset).toBe(0n);
  }
  expect(warn.mock.calls).toEqual([]);
  expect(sessions.length).toBeGreaterThan(2 * IDS_LEFT);
  await expect.poll(() => sessions.filter((each) => !each.destroyed).length).toBeLessThan(8);
});
