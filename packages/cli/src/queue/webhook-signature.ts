import { createHash, createHmac } from "node:crypto";
import type { Job } from "@stratalog/client";

/**
 * The id by which an endpoint recognizes a job that it has seen. A restored or recreated topic uses
 * addresses again, but has another origin. Queues on one topic share both, and differ in name.
 */
export function webhookId(
  { origin, address }: Pick<Job, "origin" | "address">,
  queue: string,
): string {
  const hash = createHash("sha256").update(JSON.stringify([origin, queue, address]));
  return `job_${hash.digest("hex").slice(0, 32)}`;
}

/** The headers of Standard Webhooks, with a signature for each key. */
export function signatureHeaders(
  { id, wallMs, body }: { readonly id: string; readonly wallMs: number; readonly body: Uint8Array },
  keys: readonly Uint8Array[],
): Record<string, string> {
  const timestamp = String(Math.floor(wallMs / 1_000));
  const signatures = keys.map((key) =>
    createHmac("sha256", key).update(`${id}.${timestamp}.`).update(body).digest("base64"),
  );
  return {
    "webhook-id": id,
    "webhook-timestamp": timestamp,
    "webhook-signature": signatures.map((signature) => `v1,${signature}`).join(" "),
  };
}
