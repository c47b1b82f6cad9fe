import { afterEach, expect, it, vi } from "vitest";
import { connect } from "./connect.ts";

afterEach(() => void vi.unstubAllGlobals());

const brokers = ["127.0.0.1:1"];

it("refuses Cloudflare Workers at once, and names the HTTP API", () => {
  vi.stubGlobal("navigator", { userAgent: "Cloudflare-Workers" });
  expect(() => connect({ brokers })).toThrow(
    expect.objectContaining({
      code: "INVALID_CONFIG",
      retriable: false,
      details: { subcode: "unsupported-runtime" },
      message: expect.stringMatching(/http2\.connect.*strata http.*@stratalog\/client\/fetch/),
    }),
  );
});

it.each([undefined, "Node.js/26", "Bun/1.5.0", "Deno/2.9.6"])("accepts %s", async (userAgent) => {
  vi.stubGlobal("navigator", userAgent && { userAgent });
  await expect(connect({ brokers }).close()).resolves.toBeUndefined();
});
