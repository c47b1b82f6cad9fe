import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { type Logger, messageOf } from "@stratalog/base";
import type { BrokerConfig } from "@stratalog/broker";

/**
 * The image's health check sees neither the YAML file nor the flags, so the broker writes down how
 * to reach its HTTP port. cluster/health.sh and cluster/health.mjs read that.
 */
export async function informHealthCheck(
  { host, tls }: BrokerConfig["listeners"]["http"],
  port: number,
  logger: Logger,
): Promise<void> {
  const path = process.env["STRATALOG_HEALTH_FILE"] ?? "";
  if (path === "") return;
  // The files are named only if needed, because they may be a renewal that the broker has refused.
  const files = tls?.clientAuth === "required" && {
    certFile: resolve(tls.certFile),
    keyFile: resolve(tls.keyFile),
  };
  const report = { host, port, hasTls: tls !== undefined, ...files };
  await writeFile(path, JSON.stringify(report)).catch((error: unknown) => {
    const message =
      "the image's health check may use the wrong port: set STRATALOG_HEALTH_FILE to a writable path";
    logger.warn({ reason: messageOf(error) }, message);
  });
}
