import { describe, expect, it } from "vitest";
import { loadBrokerConfig } from "./load-broker-config.ts";

const consoleOf = (...flags: string[]) =>
  loadBrokerConfig({ flags: ["node.id=1", "data.dir=/data", ...flags] }).webConsole;
const mutualTls = (listener: string) =>
  ["cert.file=c", "key.file=k", "ca.file=a", "client.auth=required"].map(
    (setting) => `listeners.${listener}.tls.${setting}`,
  );

describe("the console's configuration", () => {
  it("is on by itself without TLS on loopback alone", () => {
    const exposed = ["insecure=true", "listeners.http.host=0.0.0.0"];
    expect(consoleOf()).toBeDefined();
    expect(consoleOf(...exposed)).toBeUndefined();
    expect(
      consoleOf(...exposed, "console.mode=on", "console.url=https://Logs.test/1/")?.hosts,
    ).toEqual(["logs.test"]);
  });

  it("does not open a way around the certificates that clients must show", () => {
    expect(consoleOf(...mutualTls("client"))).toBeUndefined();
    expect(consoleOf(...mutualTls("client"), ...mutualTls("http"))).toBeDefined();
  });

  it("waits for mode enforce beyond loopback", () => {
    const exposed = ["listeners.http.host=0.0.0.0", ...mutualTls("http").slice(0, 2)];
    expect(consoleOf()?.requiresAccessControl).toBe(false);
    expect(consoleOf(...exposed)?.requiresAccessControl).toBe(true);
    expect(consoleOf(...exposed, "console.mode=on")?.requiresAccessControl).toBe(false);
    expect(consoleOf(...exposed, "listeners.kafka.port=1", ...mutualTls("kafka"))).toBeUndefined();
  });

  it("refuses an address that is no web address", () => {
    expect(() => consoleOf("console.url=logs.test:80")).toThrow("console.url must be");
  });
});
