import { expect, it } from "vitest";
import { sharedAddressWarnings } from "./shared-addresses.ts";

function warningsOf(kafkaHosts: string[], fenced = 0) {
  const brokers = kafkaHosts.map((host, at) => ({
    brokerId: at + 1,
    isFenced: at + 1 === fenced,
    clientListeners: [
      { name: "client", host: "log", port: 9105 + at },
      { name: "kafka", host, port: 9092 },
    ],
  }));
  const byId = new Map(brokers.toReversed().map((broker) => [broker.brokerId, broker]));
  return sharedAddressWarnings({ brokers: byId as never });
}

it("each shared address is named with its brokers and its setting", () => {
  expect(warningsOf(["log", "::1", "LOG", "other", "::1"])).toEqual([
    expect.stringMatching(/^brokers 1, 3 .* log:9092,.* listeners\.kafka\.advertised\.host/),
    expect.stringMatching(/^brokers 2, 5 .* \[::1\]:9092,/),
  ]);
});

it("a broker may take over the address of one that is down", () => {
  expect(warningsOf(["a", "b", "a"], 1)).toEqual([]);
});
