import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { type Logger, messageOf } from "@stratalog/base";
import type { BrokerConfig } from "@stratalog/broker";
import { hasErrno } from "../dev-cluster/dev-directory.ts";

/**
 * The image's health check sees neither the YAML file nor the flags, so the broker writes down how
 * to reach its HTTP port. cluster/health.sh and cluster/health.mjs read that.
 */
export function informHealthCheck(
  { host, tls }: BrokerConfig["listeners"]["http"],
  port: number,
  logger: Logger,
): Promise<void> {
  // The files are named only if needed, because they may be a renewal that the broker has refused.
  const files = tls?.clientAuth === "required" && {
    certFile: resolve(tls.certFile),
    keyFile: resolve(tls.keyFile),
  };
  return writeReport({ host, port, hasTls: tls !== undefined, ...files }, "w", logger);
}

/** The same for an HTTP gateway. One that is started in a broker's container keeps that report. */
export function informHealthCheckOfGateway(
  listener: { readonly host: string; readonly port: number; readonly hasTls: boolean },
  logger: Logger,
): Promise<void> {
  return writeReport(listener, "wx", logger);
}

async function writeReport(report: object, flag: "w" | "wx", logger: Logger): Promise<void> {
  const path = process.env["STRATALOG_HEALTH_FILE"] ?? "";
  if (path === "") return;
  await writeFile(path, JSON.stringify(report), { flag }).catch((error: unknown) => {
    if (hasErrno(error, "EEXIST")) return;
    const message =
      "the image's health check may use the wrong port: set STRATALOG_HEALTH_FILE to a writable path";
    logger.warn({ reason: messageOf(error) }, message);
  });
}
