import { CodedError, SUBCODE } from "@stratalog/base";
import { exportDataDirectory, inspectDataDirectory } from "@stratalog/broker";
import { printOutput } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { recordAsJson } from "../records/record-text.ts";

type Report = Awaited<ReturnType<typeof inspectDataDirectory>>;
type Hole = Report["groups"][number]["holes"][number];

/** Options of `strata log inspect` and `strata log verify`. */
export interface LogReportOptions {
  readonly output: "table" | "json";
}

/** Prints the segments of each Raft group in a data directory, then the write-ahead log (WAL). */
export async function runInspect(
  directory: string,
  options: LogReportOptions,
  context: CliContext,
): Promise<number> {
  const report = await inspectDataDirectory(directory, () => context.signal.throwIfAborted());
  const { groups, wal } = report;
  const headings = ["group", "what", "segment", "indexes", "offsets", "frames", "index rows"];
  await printOutput(context, options, {
    json: report,
    headings: [...headings, "bytes", "stored bytes"],
    rows: groups.flatMap(({ descriptor, segments }) =>
      segments.map((segment) => [
        descriptor.group,
        nameOf(descriptor),
        segment.path.slice(segment.path.lastIndexOf("/") + 1),
        `${segment.baseIndex}-${segment.lastIndex}`,
        `${segment.baseOffset}-${segment.nextOffset}`,
        segment.frames,
        segment.indexRows,
        segment.sizeBytes,
        segment.storedBytes ?? segment.sizeBytes,
      ]),
    ),
  });
  if (options.output === "json") return EXIT.ok;
  context.output.line("");
  await printOutput(context, options, {
    json: wal,
    headings: ["wal file", "batches", "first", "last", "sealed"],
    rows: wal.map(({ path, batches, firstBatch, lastBatch, isSealed }) => [
      path.slice(path.lastIndexOf("/") + 1),
      batches,
      firstBatch ?? "none",
      lastBatch ?? "none",
      isSealed ? "yes" : "no",
    ]),
  });
  printProblems(report, context);
  return EXIT.ok;
}

/** Checks a data directory. */
export async function runVerify(
  directory: string,
  options: LogReportOptions,
  context: CliContext,
): Promise<number> {
  const report = await inspectDataDirectory(directory, () => context.signal.throwIfAborted());
  const { groups, problems, batchesToReplay } = report;
  const segments = groups.flatMap((group) => group.segments);
  const sum = (of: (segment: (typeof segments)[number]) => number): number =>
    segments.reduce((total, segment) => total + of(segment), 0);
  const frames = sum((segment) => segment.frames);
  const bytes = sum((segment) => segment.sizeBytes);
  const storedBytes = sum((segment) => segment.storedBytes ?? segment.sizeBytes);
  if (options.output === "json") {
    const counts = { groups: groups.length, segments: segments.length, frames, bytes, storedBytes };
    context.output.line(JSON.stringify({ ...counts, batchesToReplay, problems }, undefined, 2));
  } else {
    const stored = storedBytes === bytes ? "" : ` (compressed to ${storedBytes})`;
    context.output.line(
      `${groups.length} groups, ${segments.length} segments, ${frames} frames, ` +
        `${bytes} bytes${stored}, ${batchesToReplay} batches to replay: ${problems.length} problems`,
    );
    printProblems(report, context);
  }
  return problems.length === 0 ? EXIT.ok : EXIT.error;
}

/** Options of `strata log export`. */
export interface LogExportOptions {
  /** Default: all. */
  readonly topic?: readonly string[];
  readonly setAside?: boolean;
  readonly kept?: boolean;
  readonly undecided?: boolean;
}

/** Prints the records of a data directory, or of some topics in it. */
export async function runExport(
  directory: string,
  { topic: wanted, setAside, kept, undecided }: LogExportOptions,
  context: CliContext,
): Promise<number> {
  const report = await exportDataDirectory(
    directory,
    (record) => {
      context.signal.throwIfAborted();
      context.output.line(recordAsJson(record));
    },
    { topics: wanted, isSetAsideOnly: setAside, isKeptOnly: kept, isUndecidedOnly: undecided },
  );
  for (const { topic, partition, folder, isExported } of report.oldFiles) {
    context.output.note(
      isExported
        ? `${topic}/${partition} was read from the old files in ${folder}`
        : `${topic}/${partition} also has old files in ${folder}, which --set-aside prints`,
    );
  }
  printProblems(report, context);
  for (const { topic, partition, ...hole } of report.holes) {
    const lost = offsetsOf(hole);
    if (lost !== undefined)
      context.output.note(`the export of ${topic}/${partition} lacks ${lost}`);
  }
  for (const { topic, partition, offset, isExported } of report.undecided) {
    context.output.note(
      isExported
        ? `${topic}/${partition} has unfinished transactions from offset ${offset} on; their ` +
            "records were printed, and may have been aborted"
        : `${topic}/${partition} has transactions from offset ${offset} on whose outcome is ` +
            "unknown; their records were left out, and --undecided prints them",
    );
  }
  const known = new Set(
    [...report.groups.map(({ descriptor }) => descriptor), ...report.oldFiles].map(
      ({ topic }) => topic,
    ),
  );
  const missing = wanted?.find((topic) => !known.has(topic));
  if (missing !== undefined) {
    const message = `${directory} has no ${kept === true ? "kept files" : "data"} of topic ${missing}`;
    const details = { subcode: SUBCODE.topicNotStored };
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details });
  }
  if (kept === true) {
    if (report.oldFiles.length + report.problems.length === 0) {
      context.output.note(`${directory} has no kept files of any topic`);
    }
  } else if (!wasSealed(report)) {
    context.output.note("the broker was not stopped cleanly: its last records may be in wal/ only");
  }
  return report.problems.length === 0 ? EXIT.ok : EXIT.error;
}

/** Undefined for a hole without records. */
function offsetsOf({ fromOffset, toOffset }: Hole): string | undefined {
  if (toOffset === undefined) return `any offsets from ${fromOffset} on`;
  if (toOffset <= fromOffset) return undefined;
  const last = toOffset - 1;
  return last === fromOffset ? `offset ${last}` : `offsets ${fromOffset} to ${last}`;
}

/**
 * Whether the broker stopped cleanly, which ends the WAL with a seal. The file with the newest
 * batch decides, because the last files may be unused spares.
 */
function wasSealed({ wal }: Report): boolean {
  const used = wal.filter(({ lastBatch }) => lastBatch !== undefined);
  const newest = used.toSorted((a, b) => (b.lastBatch ?? 0) - (a.lastBatch ?? 0))[0];
  return newest?.isSealed === true;
}

function printProblems(report: Report, context: CliContext): void {
  for (const { path, position, message } of report.problems) {
    context.output.note(`${path} at byte ${position}: ${message}`);
  }
}

function nameOf(group: Report["groups"][number]["descriptor"]): string {
  return group.topic === undefined ? group.kind : `${group.topic}-${group.partition ?? 0}`;
}
