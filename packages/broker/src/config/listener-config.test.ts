import { expect, it } from "vitest";
import { loadBrokerConfig } from "./load-broker-config.ts";

function listeners(...settings: string[]) {
  const flags = ["node.id=4", "data.dir=d", ...settings.map((each) => `listeners.${each}`)];
  return loadBrokerConfig({ flags }).listeners;
}

it("puts the broker's id into advertised hosts, and adds it to a base port", () => {
  expect(
    listeners(
      "peer.advertised.host=log-{id}.log",
      "kafka.external.port=9094",
      "kafka.external.advertised.host=b{id}.example.com",
      "kafka.external.advertised.base.port=30100",
    ),
  ).toMatchObject({
    peer: { advertisedHost: "log-4.log" },
    "kafka.external": { port: 9094, advertisedHost: "b4.example.com", advertisedPort: 30_104 },
  });
});

it.each([
  [["peer.advertised.host=log-{ID}"], "must be one host name"],
  [["external.advertised.base.port=100"], "needs listeners.external.port"],
  [["external.port=1", "external.advertised.base.port=65532"], "65536, which is not a valid port"],
  [["kafka.port=1", "kafka.advertised.base.port=1", "kafka.advertised.port=1"], "set either"],
])("refuses %j", (settings, reason) => {
  expect(() => listeners(...settings)).toThrow(reason);
});
