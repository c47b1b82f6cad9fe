import type { Timer } from "@stratalog/base";
import { oncePerScrape } from "../telemetry/broker-metrics.ts";
import {
  type CertificateFile,
  expiryWarnings,
  watchedCertificates,
} from "../telemetry/certificate-expiry.ts";
import type { BrokerDependencies } from "./broker-dependencies.ts";

const CHECK_MS = 60_000;
const REPEAT_MS = 86_400_000;

type Dependencies = Pick<BrokerDependencies, "environment" | "config" | "metrics" | "stops">;

/** Exports the expiry of a broker's certificates, and logs each warning about it once a day. */
export function watchCertificates(deps: Dependencies): void {
  const { environment, config, stops } = deps;
  const { clock, timers } = environment.steadyTime;
  const logger = environment.logger.child({ part: "tls" });
  addGauges(deps);
  let loggedMs = new Map<string, number>();
  let timer: Timer | undefined;
  const check = (): void => {
    const [before, nowMs, current] = [
      loggedMs,
      clock.monotonicMs(),
      environment.certificateFiles(),
    ];
    loggedMs = new Map();
    for (const { text, ...warning } of expiryWarnings(current, config.nodeId, clock.wallMs())) {
      const key = JSON.stringify(warning);
      const lastMs = loggedMs.get(key) ?? before.get(key) ?? -Infinity;
      const isDue = nowMs - lastMs >= REPEAT_MS;
      loggedMs.set(key, isDue ? nowMs : lastMs);
      if (isDue) logger.warn({ file: warning.path }, text);
    }
    if (current.length > 0) timer = timers.after(CHECK_MS, check);
  };
  check();
  stops.add("certificate watch", () => timer?.cancel());
}

function addGauges({ environment, config, metrics }: Dependencies): void {
  const { clock } = environment.steadyTime;
  // Two components of a broker may have read one file at different times.
  const byPath = oncePerScrape(() => {
    const all = environment.certificateFiles();
    const paths = new Set(all.map(({ path }) => path));
    return [...paths].map((file) => ({ file, versions: all.filter(({ path }) => path === file) }));
  });
  const gauge = (
    name: string,
    help: string,
    valueOf: (versions: readonly CertificateFile[]) => number,
  ): void =>
    metrics.addLabelledGauge({
      name,
      help,
      labels: ["file"],
      read: () =>
        byPath()
          .map(({ file, versions }) => ({ labels: { file }, value: valueOf(versions) }))
          .filter(({ value }) => Number.isFinite(value)),
    });
  gauge(
    "certificate_expiry_timestamp_seconds",
    "When the first certificate expires that the broker uses from a file, in seconds since 1970.",
    (versions) => {
      const watched = versions.flatMap((each) => watchedCertificates(each, clock.wallMs()));
      return Math.min(...watched.map(({ validToMs }) => validToMs / 1_000));
    },
  );
  gauge(
    "certificate_expiring",
    "1 while a certificate from a file has expired, or is in the last tenth of its lifetime " +
      "(at most 30 days, or 90 for a CA).",
    (versions) => Number(expiryWarnings(versions, config.nodeId, clock.wallMs()).length > 0),
  );
  gauge(
    "certificate_renewal_refused",
    "1 while the broker uses the previous contents of a file, because the new ones are not usable.",
    (versions) => Number(versions.some(({ refusal }) => refusal !== undefined)),
  );
}
