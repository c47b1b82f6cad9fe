import { expect, test } from "vitest";
import { brokerAddresses } from "./broker-addresses.ts";

test.each<[string, readonly string[], readonly string[]]>([
  ["one text with several", ["a:1,b:2, c:3 "], ["a:1", "b:2", "c:3"]],
  ["blanks and a comma at the end", [" a:1", "b:2,"], ["a:1", "b:2"]],
  ["one twice", ["a:1", "a:1"], ["a:1"]],
  ["odd host names", ["broker_1.orders:1", "10.0.0.1:1"], ["broker_1.orders:1", "10.0.0.1:1"]],
  ["a host with the name of a resolver", ["dns:9105"], ["dns:9105"]],
  ["IPv6 in brackets", ["[::1]:9105", "[fe80::1%eth0]:1"], ["[::1]:9105", "[fe80::1%eth0]:1"]],
])("takes %s", (_what, given, taken) => {
  expect(brokerAddresses(given)).toEqual(taken);
});

test.each([
  ["ipv4:10.0.0.1:1", "10.0.0.1:1"],
  ["ipv6:[::1]:1", "[::1]:1"],
  ["dns:///a:1", "a:1"],
  ["a", "a:443"],
])("takes %s as gRPC does", (given, address) => {
  expect(brokerAddresses([given], { hasTls: true })).toEqual([address]);
});

test("refuses a list of nothing", () => {
  expect(() => brokerAddresses([" , "])).toThrow("brokers is empty");
});

test.each([
  ["http://a:1", /without a scheme/],
  ["::1:9105", /in brackets/],
  ["a", /write "host:port"/],
  ["a:", /write "host:port"/],
  [":9105", /write "host:port"/],
  ["a:0", /write "host:port"/],
  ["a:99999", /write "host:port"/],
  ["a:1/", /write "host:port"/],
  ["ann:secret@a:1", /^broker \.\.\.@a:1: write/],
  ["a:1 b:2", /write "host:port"/],
])("refuses %s, which can never be reached", (address, says) => {
  const refusal = { code: "INVALID_CONFIG", message: expect.stringMatching(says) as string };
  expect(() => brokerAddresses(["a:1", address])).toThrow(expect.objectContaining(refusal));
});
