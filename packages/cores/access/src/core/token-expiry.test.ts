import { expect, it } from "vitest";
import { type AccessState, OPEN_ACCESS } from "./access-state.ts";
import { expiringTokens } from "./token-expiry.ts";
import { newUser, type StoredToken } from "./user.ts";

const DAY_MS = 86_400_000;

/** A token that was made on day 0. Its id is its lifetime. */
function token(days?: number): StoredToken {
  const expiry = days === undefined ? {} : { expiresMs: days * DAY_MS };
  return { id: `${days}d`, hash: "", label: "", createdMs: 0, ...expiry };
}

function stateOf(tokensByUser: Record<string, StoredToken[]>, isEnabled = true): AccessState {
  let { users } = OPEN_ACCESS;
  for (const [name, tokens] of Object.entries(tokensByUser)) {
    users = users.with(name, { ...newUser(name, 1), isEnabled, tokens });
  }
  return { ...OPEN_ACCESS, users };
}

it.each<[string, StoredToken[], number, string[]]>([
  ["not before the last tenth of the lifetime", [token(90)], 80.9, []],
  ["in the last tenth", [token(90)], 81, ["90d long"]],
  ["after the end", [token(90)], 500, ["90d long"]],
  ["not earlier than 30 days before the end", [token(1_000)], 969, []],
  ["30 days before the end", [token(1_000)], 970, ["1000d long"]],
  ["for a brief token too", [token(1)], 0.95, ["1d brief"]],
  ["not for a token with a successor", [token(90), token(180)], 89, []],
  ["not beside a token without an end", [token(), token(90)], 89, []],
  ["only for a user's last token", [token(91), token(90)], 89, ["91d long"]],
  ["not for a user without tokens", [], 89, []],
])("warns %s", (_name, tokens, day, expected) => {
  const found = expiringTokens(stateOf({ billing: tokens }), day * DAY_MS);
  expect(found.map(({ id, lifetime }) => `${id} ${lifetime}`)).toEqual(expected);
});

it("ignores a disabled user", () => {
  expect(expiringTokens(stateOf({ billing: [token(90)] }, false), 89 * DAY_MS)).toEqual([]);
});
