import { newUser, OPEN_ACCESS } from "@stratalog/access";
import { expect, it } from "vitest";
import { tokenWarnings } from "./token-warnings.ts";

const DAY_MS = 86_400_000;

it("names five tokens, and those that ended long ago do not displace one that ends now", () => {
  let { users } = OPEN_ACCESS;
  for (const days of [1, 2, 3, 4, 5, 6, 90]) {
    const token = { id: `${days}d`, hash: "", label: "", createdMs: 0, expiresMs: days * DAY_MS };
    users = users.with(`u${days}`, { ...newUser(`u${days}`, 1), tokens: [token] });
  }
  const warnings = tokenWarnings({ ...OPEN_ACCESS, users }, 89 * DAY_MS, { namesUsers: true });
  expect(warnings).toHaveLength(6);
  expect(warnings[0]).toContain("the token 90d of user u90 expires on 1970-04-01 00:00 UTC");
  expect(warnings[1]).toContain("the token 6d of user u6 expired on 1970-01-07 00:00 UTC");
  expect(warnings[5]).toContain("2 more tokens expire soon or have expired");
});
