import type { AccessState } from "./access-state.ts";
import type { StoredToken } from "./user.ts";

const DAY_MS = 86_400_000;
/** A token warns as a certificate does: in the last tenth of its lifetime, for at most 30 days. */
const WARNING_SHARE = 0.1;
const WARNING_MS_MAX = 30 * DAY_MS;
const BRIEF_LIFETIME_MS_MAX = DAY_MS;

/** A token that expires soon or has expired, and whose user has none that lasts longer. */
export interface ExpiringToken {
  readonly user: string;
  readonly id: string;
  readonly expiresMs: number;
  /** A brief token was made to last a day or less, so its end is probably intended. */
  readonly lifetime: "brief" | "long";
}

/** At most one token for each enabled user. Those that expire nearest to `wallMs` come first. */
export function expiringTokens({ users }: AccessState, wallMs: number): readonly ExpiringToken[] {
  const expiring: ExpiringToken[] = [];
  for (const { name: user, isEnabled, tokens } of users.values()) {
    const last = lastToExpire(tokens);
    if (!isEnabled || last?.expiresMs === undefined) continue;
    const { id, createdMs, expiresMs } = last;
    const lifetimeMs = expiresMs - createdMs;
    if (expiresMs - wallMs > Math.min(WARNING_MS_MAX, lifetimeMs * WARNING_SHARE)) continue;
    const lifetime = lifetimeMs <= BRIEF_LIFETIME_MS_MAX ? "brief" : "long";
    expiring.push({ user, id, expiresMs, lifetime });
  }
  const distanceMs = ({ expiresMs }: ExpiringToken): number => Math.abs(expiresMs - wallMs);
  return expiring.sort((a, b) => distanceMs(a) - distanceMs(b) || (a.user < b.user ? -1 : 1));
}

function lastToExpire(tokens: readonly StoredToken[]): StoredToken | undefined {
  const endMs = ({ expiresMs = Infinity }: StoredToken): number => expiresMs;
  return tokens.find((token) => tokens.every((other) => endMs(other) <= endMs(token)));
}
