import { expect, it } from "vitest";
import { isLoopback, isLoopbackUrl } from "./loopback.ts";

it.each(["localhost", "LocalHost", "::1", "127.0.0.1", "127.20.3.255"])(
  "%s is a loopback host",
  (host) => expect(isLoopback(host)).toBe(true),
);

it.each(["", "0.0.0.0", "::", "::11", "10.127.0.1", "127.0.0.1.example.com", "notlocalhost"])(
  '"%s" is no loopback host',
  (host) => expect(isLoopback(host)).toBe(false),
);

it.each([
  ["http://[::1]:9096/", true],
  ["http://127.0.0.2/", true],
  ["http://[::2]/", false],
  ["http://localhost.example.com/", false],
])("only this machine reaches %s: %s", (url, isLocal) => {
  expect(isLoopbackUrl(new URL(url))).toBe(isLocal);
});
