import { readFile } from "node:fs/promises";
import { CodedError, decodeUtf8 } from "@stratalog/base";
import {
  type ArchiveSource,
  decodeSurveys,
  encodeSurveys,
  localDirectory,
  recoverCluster,
  type RecoveredLog,
  type RecoveryReport,
  surveyDirectories,
} from "@stratalog/broker";
import type { CliContext } from "../shared/cli-context.ts";
import { formatTable } from "../output/table.ts";
import type { StoreOptions } from "../shared/store-options.ts";
import { faultsOf, timeText, TORN_TRANSACTIONS } from "./cluster-restore.ts";
import { namesStore, useStore } from "./use-store.ts";

const SKIPPED_WORK =
  "work may be skipped: groups and queues keep their progress, even if its output is among the " +
  "lost records. Set such groups back with `strata group reset-offsets`, and add such jobs again";
const NO_TAKE_OVER =
  "without --from, nothing shows whether the former cluster still runs, so the new one deletes " +
  "none of its archived objects until you run `strata cluster take-over`";
const UNREQUESTED_COMMITS =
  "a transaction that its producer never committed may get committed, because some of this data " +
  "is from before feature level 5: check the last records of each transactional producer";

/** Options of `strata cluster recover`. */
export interface RecoverOptions extends StoreOptions {
  readonly output: "table" | "json";
  readonly survey?: boolean;
  readonly with?: readonly string[];
  readonly newId?: boolean;
  readonly execute?: boolean;
}

/**
 * Runs `strata cluster recover`, which forms a new cluster from the surviving data directories. A
 * survey describes directories on another machine: `--survey` prints one, `--with` reads it.
 */
export function runRecover(
  paths: readonly string[],
  options: RecoverOptions,
  context: CliContext,
): Promise<void> {
  const run = (archive?: ArchiveSource) => recover(paths, options, context, archive);
  return namesStore(options) ? useStore(options, context, run) : run();
}

async function recover(
  paths: readonly string[],
  options: RecoverOptions,
  { output }: CliContext,
  archive: ArchiveSource | undefined,
): Promise<void> {
  const directories = [...new Set(paths)].map(localDirectory);
  if (options.survey === true) {
    output.line(decodeUtf8(encodeSurveys(await surveyDirectories(directories, archive))));
    return;
  }
  const surveys = (await Promise.all((options.with ?? []).map(readSurveys))).flat();
  const isDryRun = options.execute !== true;
  const report = await recoverCluster({
    directories,
    surveys,
    isDryRun,
    archive,
    needsNewId: options.newId,
  });
  if (options.output === "json") {
    output.line(JSON.stringify({ executed: report.isNeeded && !isDryRun, ...report }, null, 2));
  } else {
    const rows = report.logs.map((log) => [log.name, log.left, sourceOf(log), lossOf(log)]);
    output.line(formatTable(["partition", "copies left", "best on", "may be missing"], rows));
  }
  for (const note of notesOf(report, isDryRun)) output.note(note);
}

async function readSurveys(path: string): Promise<ReturnType<typeof decodeSurveys>> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    const message = `the survey ${path} cannot be read: ${CodedError.from(cause).message}`;
    throw new CodedError("INVALID_REQUEST", message, { cause });
  });
  return decodeSurveys(bytes, path);
}

function sourceOf({ brokerId, fromArchive, backupAtMs }: RecoveredLog): number | string {
  return brokerId ?? ((fromArchive ?? backupAtMs) === undefined ? "-" : "archive");
}

function coordinatesTransactions({ name }: RecoveredLog): boolean {
  return name.startsWith("__transactions/");
}

/** What a log may have lost. `left` says how many of its copies survive. */
function lossOf(log: RecoveredLog): string {
  const { kind, left, endOffset, committedOffset, fromArchive, backupAtMs } = log;
  if (backupAtMs !== undefined) return `the commits of its groups after ${timeText(backupAtMs)}`;
  if (left === "majority") return "nothing";
  if (kind === "controller") return "the last changes of topics";
  if (coordinatesTransactions(log)) {
    return left === "none" ? "all its transactions" : "its open transactions and last outcomes";
  }
  if (kind === "coordinator") {
    return left === "none" ? "all offsets of its groups" : "the last commits of its groups";
  }
  const offsets =
    left === "none" && fromArchive === undefined ? "all offsets" : `offsets from ${endOffset}`;
  // `committedOffset` is set only when it lies beyond the surviving records, which proves a loss.
  if (committedOffset === undefined) return offsets;
  return `${offsets}; a group had read up to ${committedOffset - 1}`;
}

function notesOf(report: RecoveryReport, isDryRun: boolean): readonly string[] {
  const { clusterId, survivingBrokers, lostBrokers, rebuiltTopics, logs } = report;
  if (!report.isNeeded) {
    return [
      "no majority is lost, and nothing was changed: start the brokers, and they will " +
        "repair the rest",
      ...(report.isArchiveUnseen ? ["the archive was not compared with the logs: add --from"] : []),
    ];
  }
  const damaged = logs.filter((log) => log.damagedCount > 0 && log.left !== "majority");
  const lists = [
    [
      "known only from their logs, without settings and perhaps without their last partitions",
      rebuiltTopics,
    ],
    [
      "damaged copies, whose intact records `strata log export` can read",
      damaged.map(({ name }) => name),
    ],
    [
      "taken from the old files of a replica that had moved",
      logs.filter((log) => log.isSetAside).map(({ name }) => name),
    ],
    [
      "the archive may have more records of these, which are not used unless you add --from",
      logs.filter((log) => log.mayHaveMoreInArchive).map(({ name }) => name),
    ],
    [
      "archived records that will no longer be readable",
      logs.flatMap(({ name, leftInArchiveBelow: below }) =>
        below === undefined ? [] : `${name} below offset ${below}`,
      ),
    ],
    [`brokers of the new cluster ${clusterId}`, survivingBrokers],
    ["brokers whose data directories can never rejoin", lostBrokers],
  ] as const;
  return [
    ...lists.flatMap(([what, names]) => (names.length > 0 ? `${what}: ${names.join(", ")}` : [])),
    ...logs.flatMap(({ name, fromArchive }) => (fromArchive ? faultsOf(name, fromArchive) : [])),
    ...(report.maySkipWork ? [SKIPPED_WORK] : []),
    ...(report.mayTearTransactions ? [TORN_TRANSACTIONS] : []),
    ...(report.mayConfuseTransactions ? [UNREQUESTED_COMMITS] : []),
    ...(report.isArchiveUnseen ? [NO_TAKE_OVER] : []),
    isDryRun
      ? "nothing was changed: add --execute"
      : "done; when every directory is recovered, start the brokers and restart all clients",
  ];
}
