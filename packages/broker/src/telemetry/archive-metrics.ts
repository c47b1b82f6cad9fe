import type { ArchiveStatus } from "@stratalog/partition";
import type { BrokerArchive } from "@stratalog/replicas";
import type { BrokerMetrics } from "./broker-metrics.ts";

/** Adds the metrics of the object store, and of the archived partitions that are led here. */
export function addArchiveMetrics(
  metrics: BrokerMetrics,
  archive: Pick<BrokerArchive, "bucket" | "trouble">,
  ledArchives: () => readonly ArchiveStatus[],
): void {
  const { bucket } = archive;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.addGauge({ name: `archive_${name}`, help, read });
  const counter = (name: string, help: string, read: () => number | undefined): void =>
    metrics.addCounter({ name: `archive_${name}`, help, read: () => read() ?? 0 });
  const sum = (figure: (status: ArchiveStatus) => number | boolean) => (): number =>
    ledArchives().reduce((total, status) => total + Number(figure(status)), 0);
  const here = "of the partitions that this broker leads";
  counter(
    "uploaded_bytes",
    "Bytes written to the object store.",
    () => bucket?.counts.uploadedBytes,
  );
  counter(
    "downloaded_bytes",
    "Bytes read from the object store.",
    () => bucket?.counts.downloadedBytes,
  );
  gauge("cache_bytes", "Bytes of archived records in memory.", () => bucket?.cache.usedBytes ?? 0);
  gauge(
    "store_failing",
    "1 while this broker has an object store configured and cannot use it.",
    () => {
      return Number(archive.trouble !== undefined);
    },
  );
  const stored = sum(({ sizeBytes }) => sizeBytes ?? 0);
  gauge("stored_bytes", `Bytes in the object store, ${here}.`, stored);
  const pending = sum(({ pendingBytes }) => pendingBytes);
  gauge("pending_bytes", `Bytes that are not in the object store yet, ${here}.`, pending);
  gauge(
    "oldest_pending_seconds",
    `Age of the oldest record not in the object store, ${here}.`,
    () => {
      return (
        ledArchives().reduce((oldest, { pendingMs }) => Math.max(oldest, pendingMs), 0) / 1_000
      );
    },
  );
  const late = "Partitions that this broker leads whose uploads are more than a minute overdue.";
  gauge(
    "overdue_partitions",
    late,
    sum(({ isOverdue }) => isOverdue),
  );
  const troubled =
    "Partitions that this broker leads and that cannot upload, delete or read an object.";
  gauge(
    "troubled_partitions",
    troubled,
    sum(({ trouble }) => trouble !== undefined),
  );
}
