import type { IncomingHttpHeaders } from "node:http";
import { foreignHostIn } from "../http/foreign-host.ts";
import { type Page, refused } from "../http/http-listener.ts";

/** Headers of every answer. The page may load its own files and call its own origin, nothing else. */
export const GUARD_HEADERS = {
  "content-security-policy": [
    "default-src 'none'",
    ...["script", "style", "img", "connect", "worker"].map((kind) => `${kind}-src 'self'`),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types console-worker",
  ].join("; "),
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
} as const;

/** Refuses a request for a host that is not in `hosts` or a name of loopback. */
export function refuseHost(
  headers: IncomingHttpHeaders,
  hosts: readonly string[],
): Page | undefined {
  const name = foreignHostIn(headers.host, hosts);
  if (name === undefined) return undefined;
  const remedy = "see the setting console.hosts";
  return refused(421, `the console is not served under the name ${shown(name)}; ${remedy}`);
}

/**
 * Refuses a call that a page of another origin may have sent. `refuseHost` must have passed it.
 * The origin of `url` counts as its own too, because a proxy may change `Host` or drop its port.
 */
export function refuseForeignCall(
  headers: IncomingHttpHeaders,
  url: string | undefined,
): Page | undefined {
  const { origin, host = "", "sec-fetch-site": site = "same-origin" } = headers;
  if (site !== "same-origin") return refused(403, "calls of other origins are refused");
  const own = [`http://${host}`, `https://${host}`, url && new URL(url).origin];
  if (origin !== undefined && !own.includes(origin)) {
    return refused(
      403,
      `calls of other origins are refused: Origin is ${shown(origin)} and Host is ${shown(host)}; ` +
        "behind a proxy, set console.url to the address that browsers use",
    );
  }
  // A foreign page needs a preflight for these headers, and no preflight is granted.
  if (headers["stratalog-console"] !== "1" || headers["content-type"] !== "application/json") {
    return refused(403, "a call needs stratalog-console: 1 and content-type: application/json");
  }
  return undefined;
}

function shown(header: string): string {
  return JSON.stringify(header.slice(0, 100));
}
