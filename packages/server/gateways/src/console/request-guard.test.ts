import { expect, it } from "vitest";
import { refuseForeignCall, refuseHost } from "./request-guard.ts";

const CALL = { "stratalog-console": "1", "content-type": "application/json" };
const origin = "http://tools.example:8080";

it.each(["tools.example", "127.0.0.1:9654"])(
  "takes a call from the page at console.url when a proxy sends the Host %s",
  (host) => {
    const headers = { ...CALL, host, origin };
    expect(refuseForeignCall(headers, `${origin}/kafka/`)).toBeUndefined();
    for (const url of [undefined, "http://tools.example/", "https://tools.example:8080/"]) {
      expect(refuseForeignCall(headers, url)).toMatchObject({
        status: 403,
        refusal: expect.stringContaining(`Origin is "${origin}" and Host is "${host}"`),
      });
    }
  },
);

it("refuses a call that the browser calls foreign, whatever its Origin", () => {
  const headers = { ...CALL, host: "tools.example", origin, "sec-fetch-site": "same-site" };
  expect(refuseForeignCall(headers, origin)?.status).toBe(403);
});

it("names a Host that it does not serve", () => {
  expect(refuseHost({ host: "tools.example:8080" }, [])?.refusal).toContain('"tools.example"');
});
