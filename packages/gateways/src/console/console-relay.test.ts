import { brokerId, CodedError, machineTime, silentLogger } from "@stratalog/base";
import type { Principal } from "@stratalog/services";
import { describe, expect, it } from "vitest";
import { fakeServices } from "../testing/running-port.ts";
import { callLeader } from "./call-target.ts";
import { consoleMethod } from "./console-methods.ts";
import { ConsoleRelay } from "./console-relay.ts";

const method = consoleMethod("fetch");
const CALL = {
  method,
  request: method.codec.requestSerialize({ topic: "orders", wholeBatches: true }),
  credentials: { authorization: "Bearer abc", subject: "CN=viewer" },
  timeoutMs: 1_000,
};

/** A relay whose messages come back to it as those of broker `from`. */
async function loopedRelay(from: number) {
  const asked: [Principal, string][] = [];
  const messages: string[] = [];
  const { services } = await fakeServices({
    access: {
      allows: () => true,
      demand: (principal, right) => void asked.push([principal, right]),
    },
  });
  const relay: ConsoleRelay = new ConsoleRelay({
    ...machineTime,
    listener: "client",
    logger: silentLogger,
    services,
    send: (_peer, message) => {
      messages.push(Buffer.from(message).toString());
      return relay.answerPeer(brokerId(from), message);
    },
  });
  return { relay, asked, messages };
}

describe("a call of the console", () => {
  it("is checked for the caller of its HTTP request, here and when relayed", async () => {
    const { relay, asked, messages } = await loopedRelay(1);
    expect(await relay.call(2, CALL)).toEqual(await relay.call(undefined, CALL));
    const check = [{ kind: "certificate", subject: "CN=viewer" }, "read"];
    expect(asked).toEqual([check, check]);
    expect(messages).toEqual([expect.stringContaining("Bearer abc")]);
  });

  it("is not taken from a broker that has not registered", async () => {
    const { relay } = await loopedRelay(99);
    await expect(relay.call(2, CALL)).rejects.toMatchObject({ code: "UNKNOWN_BROKER" });
  });

  it.each([
    ["NOT_LEADER", [1, 2, 3]],
    ["OUTCOME_UNKNOWN", [1]],
  ] as const)("after %s goes to brokers %j", async (code, expected) => {
    const tried: number[] = [];
    const refuse = (broker = 1) => {
      tried.push(broker);
      return Promise.reject(new CodedError(code, "", { details: { leaderId: broker + 1 } }));
    };
    await expect(callLeader(refuse, undefined, CALL)).rejects.toMatchObject({ code });
    expect(tried).toEqual(expected);
  });
});
