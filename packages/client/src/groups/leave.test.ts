// A member that leaves while its coordinator is hard to reach.
import { CodedError } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { type GroupSessionRequest, toWireError } from "@stratalog/protocol";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;
/** Streams that members have opened. */
let streamCount: number;
/** Streams that the coordinator does not serve yet; undefined when it serves all. */
let unread: (() => void)[] | undefined;
/** How long the coordinator takes to end a stream; its members ping every 100 ms. */
let endMs: number;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  streamCount = 0;
  unread = undefined;
  endMs = 0;
  for (const broker of orders.cluster.brokers) {
    const serve = broker.groupSession;
    broker.groupSession = (call) => {
      streamCount++;
      const end = call.end.bind(call);
      call.end = () => {
        void delay(endMs).then(() => end());
        return call;
      };
      if (unread === undefined) serve?.(call);
      else unread.push(() => serve?.(call));
    };
  }
});

afterEach(async () => {
  await orders.stop();
});

/** A member that has joined and read a record. */
async function joined(): Promise<Consumer> {
  await orders.fill(1, 1);
  const consumer = orders.member();
  for await (const _ of consumer) break;
  expect(orders.group.members.size).toBe(1);
  return consumer;
}

describe("a member that closes", () => {
  it("leaves over its current stream", async () => {
    const consumer = await joined();
    await consumer.close();
    expect(orders.group.members.size).toBe(0);
    expect(streamCount).toBe(1);
  });

  it("sends nothing after its leave, however long the answer takes", async () => {
    const consumer = await joined();
    endMs = 350;
    await consumer.close();
    expect(orders.group.members.size).toBe(0);
    expect(streamCount).toBe(1);
  });

  it("reconnects to leave when its stream broke", async () => {
    const consumer = await joined();
    orders.group.breakStreams();
    await consumer.close({ timeoutMs: 2 * DEADLINES.testMs });
    expect(orders.group.members.size).toBe(0);
    expect(streamCount).toBe(2);
  });

  it("leaves once the group has a coordinator again", async () => {
    const consumer = await joined();
    orders.group.isGone = true;
    orders.group.breakStreams();
    const closed = consumer.close({ timeoutMs: 2 * DEADLINES.testMs });
    await delay(300);
    expect(orders.group.members.size).toBe(1);
    orders.group.isGone = false;
    await closed;
    expect(orders.group.members.size).toBe(0);
  });

  it("leaves when its join is not answered yet, as soon as it is", async () => {
    unread = [];
    const consumer = orders.member();
    const next = consumer[Symbol.asyncIterator]().next();
    await expect.poll(() => streamCount).toBe(1);
    const closed = consumer.close({ timeoutMs: 2 * DEADLINES.testMs });
    await delay(100);
    for (const serve of unread) serve();
    await closed;
    expect(await next).toMatchObject({ done: true });
    expect(orders.group.members.size).toBe(0);
  });

  it("leaves once when it is already leaving because no loop reads", async () => {
    await orders.fill(1, 1);
    const consumer = orders.member({ maxPollIntervalMs: 200 });
    const out = new Promise<void>((resolve) => {
      consumer.on("revoked", () => resolve());
    });
    for await (const _ of consumer) break;
    orders.group.isGone = true;
    orders.group.breakStreams();
    await out;
    orders.group.isGone = false;
    await consumer.close();
    expect(orders.group.members.size).toBe(0);
  });

  it.each(["FENCED_INSTANCE_ID", "UNKNOWN_MEMBER"] as const)(
    "takes nothing from the member after it when it is told %s",
    async (code) => {
      await orders.fill(200, 1);
      const consumer = orders.member({ maxPollIntervalMs: 200 });
      const out = new Promise<void>((resolve) => {
        consumer.on("revoked", () => resolve());
      });
      for await (const _ of consumer) break;
      const error = toWireError(new CodedError(code, "told by the test"));
      let isTold = false;
      for (const broker of orders.cluster.brokers) {
        const serve = broker.groupSession;
        broker.groupSession = (call) => {
          call.once("data", (message: GroupSessionRequest) => {
            if (message.join?.memberEpoch === 0) {
              serve?.(call);
              call.emit("data", message);
              return;
            }
            // The next member has its partitions by then.
            void delay(200).then(() => {
              isTold = true;
              call.write({ fenced: { error } });
            });
          });
        };
      }
      orders.group.isGone = true;
      orders.group.breakStreams();
      await out;
      orders.group.members.clear();
      orders.group.isGone = false;
      let readCount = 0;
      for await (const _ of consumer) {
        await delay(5);
        // Some more after the leave.
        if (isTold && ++readCount === 20) break;
      }
      expect(consumer.assignment).toHaveLength(4);
      await consumer.close();
    },
  );

  it("sends nothing to a group that has removed it", async () => {
    const consumer = await joined();
    orders.group.breakStreams();
    orders.group.members.clear();
    await consumer.close({ timeoutMs: 2 * DEADLINES.testMs });
    expect(orders.group.members.size).toBe(0);
  });

  it("gives up after its timeout without a broker", async () => {
    const consumer = await joined();
    await orders.cluster.stop();
    const late = delay(1_000).then(() => "late");
    expect(await Promise.race([consumer.close({ timeoutMs: 600 }), late])).toBeUndefined();
  });
});
