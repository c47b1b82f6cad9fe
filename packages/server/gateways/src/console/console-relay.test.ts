import { brokerId, machineTime, silentLogger } from "@stratalog/base";
import { ANONYMOUS } from "@stratalog/services";
import { grantsOf, SecuredCluster } from "@stratalog/services/testing";
import { describe, expect, it } from "vitest";
import { fakeServices } from "../testing/running-port.ts";
import { consoleMethod } from "./console-methods.ts";
import { ConsoleRelay } from "./console-relay.ts";

const method = consoleMethod("fetch");
const CALL = {
  method,
  request: method.codec.requestSerialize({ topic: "orders", wholeBatches: true }),
  timeoutMs: 1_000,
};

/** A relay whose messages come back to it as those of broker `from`. */
async function loopedRelay(from: number) {
  const { services, cluster } = await fakeServices();
  const relay: ConsoleRelay = new ConsoleRelay({
    ...machineTime,
    listener: "client",
    logger: silentLogger,
    services,
    send: (_peer, message) => relay.answerPeer(brokerId(from), message),
  });
  return { relay, services, secured: await SecuredCluster.of(cluster) };
}

describe("a call of the console", () => {
  it.each([1, 2])("has the rights and the address of its caller at broker %i", async (broker) => {
    const { relay, services, secured } = await loopedRelay(1);
    const user = await secured.user("viewer", { granted: grantsOf("read topic orders") });
    const call = () => relay.call({ ...user, peer: "127.0.0.7" }, broker, CALL);
    expect(await call()).toMatchObject({ nextOffset: 0 });
    await secured.user("viewer", { revokesAll: true });
    await expect(call()).rejects.toMatchObject({ code: "ACCESS_DENIED" });
    expect(services.audit.refusals()).toMatchObject([{ user: "viewer", peer: "127.0.0.7" }]);
    await secured.user("viewer", { isEnabled: false });
    await expect(call()).rejects.toMatchObject({ code: "AUTHENTICATION_FAILED" });
  });

  it("lets the event loop run between making a large response and decoding it", async () => {
    const { relay, secured } = await loopedRelay(1);
    const user = await secured.user("viewer", { granted: grantsOf("read topic orders") });
    let turnCount = 0;
    const responseSerialize = () => {
      setImmediate(() => turnCount++);
      return Buffer.alloc(100_000);
    };
    const codec = { ...method.codec, responseSerialize, responseDeserialize: () => turnCount };
    expect(await relay.call(user, 1, { ...CALL, method: { ...method, codec } })).toBe(1);
  });

  it("is not taken from a broker that has not registered", async () => {
    const { relay } = await loopedRelay(99);
    await expect(relay.call(ANONYMOUS, 2, CALL)).rejects.toMatchObject({ code: "UNKNOWN_BROKER" });
  });
});
