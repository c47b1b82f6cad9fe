import { readFile } from "node:fs/promises";
import { CodedError, decodeUtf8 } from "@stratalog/base";
import {
  decodeSurveys,
  encodeSurveys,
  localDirectory,
  recoverCluster,
  type RecoveredLog,
  type RecoveryReport,
  surveyDirectories,
} from "@stratalog/broker";
import type { CliContext } from "../commands/cli-context.ts";
import type { RecoverOptions } from "../commands/recover-command.ts";
import { formatTable } from "../output/table.ts";

const TORN_TRANSACTIONS =
  "the last transactions may be torn: check for commits that count in some partitions or groups only";

/**
 * Runs `strata cluster recover`, which forms a new cluster from the surviving data directories. A
 * survey describes directories on another machine: `--survey` prints one, `--with` reads it.
 */
export async function runRecover(
  paths: readonly string[],
  options: RecoverOptions,
  { output }: CliContext,
): Promise<void> {
  const directories = [...new Set(paths)].map(localDirectory);
  if (options.survey === true) {
    output.line(decodeUtf8(encodeSurveys(await surveyDirectories(directories))));
    return;
  }
  const surveys = (await Promise.all((options.with ?? []).map(readSurveys))).flat();
  const isDryRun = options.execute !== true;
  const report = await recoverCluster({ directories, surveys, isDryRun });
  if (options.output === "json") {
    output.line(JSON.stringify({ executed: report.isNeeded && !isDryRun, ...report }, null, 2));
  } else {
    const rows = report.logs.map((log) => [log.name, log.left, log.brokerId ?? "-", lossOf(log)]);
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

/** What a log may have lost. `left` says how many of its copies survive. */
function lossOf({ name, kind, left, endOffset, committedOffset }: RecoveredLog): string {
  if (left === "majority") return "nothing";
  if (kind === "controller") return "the last changes of topics";
  if (name.startsWith("__transactions/")) {
    return left === "none" ? "all its transactions" : "its open transactions and last outcomes";
  }
  if (kind === "coordinator") {
    return left === "none" ? "all offsets of its groups" : "the last commits of its groups";
  }
  const offsets = left === "none" ? "all offsets" : `offsets from ${endOffset}`;
  // `committedOffset` is set only when it lies beyond the surviving records, which proves a loss.
  if (committedOffset === undefined) return offsets;
  return `${offsets}; a group had read up to ${committedOffset - 1}`;
}

function notesOf(report: RecoveryReport, isDryRun: boolean): readonly string[] {
  const { clusterId, survivingBrokers, lostBrokers, rebuiltTopics, logs } = report;
  if (!report.isNeeded) {
    return [
      "no majority is lost, and nothing was changed: start the brokers, which repair the rest",
    ];
  }
  const damaged = logs.filter((log) => log.damagedCount > 0 && log.left !== "majority");
  const lists = [
    [
      "known only from their logs, without settings and perhaps without their last partitions",
      rebuiltTopics,
    ],
    [
      "damaged copies, which `strata log export` reads as far as they hold",
      damaged.map(({ name }) => name),
    ],
    [
      "taken from the old files of a replica that had moved",
      logs.filter((log) => log.isSetAside).map(({ name }) => name),
    ],
    [`brokers of the new cluster ${clusterId}`, survivingBrokers],
    ["brokers whose data directories can never take part again", lostBrokers],
  ] as const;
  return [
    ...lists.flatMap(([what, names]) => (names.length > 0 ? `${what}: ${names.join(", ")}` : [])),
    ...(report.mayTearTransactions ? [TORN_TRANSACTIONS] : []),
    isDryRun
      ? "nothing was changed: add --execute"
      : "done; when every directory is recovered, start the brokers and restart all clients",
  ];
}
