import type { IncomingHttpHeaders } from "node:http2";

const TIMEOUT = /^(\d{1,8})\s*([HMS])$/;
const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000 };
/** 24 days. Eight digits of a unit below a second cannot exceed this. */
const TIMEOUT_HOURS_MAX = 576;

/** grpc-js keeps a timeout's milliseconds in 31 bits, so one of 30 days would expire at once. */
export function limitTimeout(headers: IncomingHttpHeaders): void {
  const [, count, unit = ""] = TIMEOUT.exec(String(headers["grpc-timeout"])) ?? [];
  const timeoutMs = Number(count) * (UNIT_MS[unit] ?? 0);
  if (timeoutMs > TIMEOUT_HOURS_MAX * 3_600_000) headers["grpc-timeout"] = `${TIMEOUT_HOURS_MAX}H`;
}
