import type { CodedError } from "@stratalog/base";

/** How HTTP reports an error: its status, and the headers that belong to that status. */
export function failureStatus({ code, retriable, details }: CodedError): {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
} {
  if (code === "AUTHENTICATION_FAILED") {
    return { status: 401, headers: { "www-authenticate": 'Bearer realm="stratalog"' } };
  }
  if (code === "ACCESS_DENIED") return { status: 403 };
  if (code === "THROTTLED") {
    const seconds = Math.ceil(Number(details["retryAfterMs"] ?? 1_000) / 1_000);
    return { status: 429, headers: { "retry-after": `${seconds}` } };
  }
  return { status: retriable ? 503 : 400 };
}
