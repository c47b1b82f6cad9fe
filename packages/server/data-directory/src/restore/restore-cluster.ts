import { brokerId as toBrokerId, CodedError, present } from "@stratalog/base";
import { recordsOf, withoutDeletedTopics } from "@stratalog/metadata";
import { BrokerDirectory } from "../directory/broker-directory.ts";
import { applyRecovery, downloadFor } from "../recover/apply-recovery.ts";
import { checkTakeOver } from "../recover/check-take-over.ts";
import type { DirectorySurvey } from "../recover/directory-survey.ts";
import type { LocalDirectory } from "../recover/recover-cluster.ts";
import { loadRecoveryNote, noteBegun, noteRestored } from "../recover/recovery-note.ts";
import { planRecovery } from "../recover/recovery-plan.ts";
import { directoryOptions, openLogs } from "../recover/stopped-directory.ts";
import { backedUpMetadata, type BackupChoice } from "./backed-up-metadata.ts";
import { reportOfRestore, type RestoreReport } from "./restore-report.ts";
import { planResumption } from "./resume/plan-resumption.ts";
import { areSameChoices, type ResumeChoices } from "./resume/resume-choices.ts";
import { type ArchiveSource, surveyArchive } from "./survey-archive.ts";

export interface ClusterRestore extends ArchiveSource, BackupChoice, ResumeChoices {
  /** Empty, absent, or one in which the same restore was interrupted. */
  readonly directory: LocalDirectory;
  /** The broker that the directory is for; 1 by default. */
  readonly brokerId?: number | undefined;
  /** Lets the new cluster delete the objects of the former one. */
  readonly takesOver?: boolean | undefined;
  /** Restores the records after a missing or damaged object too, and leaves a gap for it. */
  readonly allowsGaps?: boolean | undefined;
  readonly isDryRun: boolean;
}

/**
 * Makes the data directory of a cluster of one broker from an archive, which it only reads. That is
 * a recovery whose survey has the metadata of a backup and no log. An interrupted call is completed
 * by the next one. Rejects with the plan's first obstacle, with a `StoreFailure`, and like
 * `recoverCluster`.
 */
export async function restoreCluster(options: ClusterRestore): Promise<RestoreReport> {
  const { environment, path } = options.directory;
  const { brokerId = 1, isDryRun } = options;
  const open = () => BrokerDirectory.open({ ...directoryOptions(environment, path), brokerId });
  // A directory is only made with its note, which keeps a broker from starting on it.
  const exists = await BrokerDirectory.exists(environment.fileSystem, path);
  let directory = exists ? await open() : undefined;
  try {
    const begun = directory && (await begunRestore(directory, options));
    const found = begun?.survey ?? (await surveyOfBackup(options));
    const preview = reportOfRestore(planRecovery([found]), false);
    if (isDryRun) return preview;
    const [obstacle] = preview.obstacles;
    // A restore that has begun cannot take other options, so a refusal would leave no way on.
    if (obstacle !== undefined && begun === undefined) {
      throw new CodedError(obstacle.code, `nothing was restored, because ${obstacle.message}`);
    }
    if (begun?.isDone !== true) await checkTakeOver(planRecovery([found]), options, environment);
    directory ??= await open();
    // The directory's random id makes that of the cluster differ from every other restore's.
    const survey = { ...found, directoryId: directory.identity.directoryId };
    const plan = planRecovery([survey]);
    if (begun?.isDone === true) return reportOfRestore(plan, true);
    await noteBegun(directory.keyValue, [survey]);
    const stopped = await openLogs(environment, directory);
    directory = undefined;
    try {
      const download = downloadFor(plan, [stopped], options);
      await Promise.race([applyRecovery(stopped, plan, download), stopped.failure]);
      await noteRestored(stopped.directory.keyValue, survey);
    } catch (error) {
      throw withWayOut(error, path);
    } finally {
      await stopped.close();
    }
    return reportOfRestore(plan, true);
  } finally {
    await directory?.close();
  }
}

async function surveyOfBackup(options: ClusterRestore): Promise<DirectorySurvey> {
  const {
    store,
    brokerId = 1,
    takesOver = false,
    allowsGaps = false,
    metadataAtMs: backupsAtMs,
  } = options;
  const { backup, image: backedUp, damaged } = await backedUpMetadata(store, options);
  // Deleted topics must not delay or fail the restore. `strata topic restore` finds their objects.
  const image = withoutDeletedTopics(backedUp);
  // An earlier state of the users would bring back revoked passwords, tokens and permissions.
  const newest =
    backupsAtMs === undefined
      ? { image, damaged: [] }
      : await backedUpMetadata(store, { clusterId: image.clusterId });
  const nowMs = Math.floor(options.directory.environment.clock.wallMs());
  const surveyed = await surveyArchive(options, image, { nowMs, backupsAtMs, allowsGaps });
  const { archive, resumption } = await planResumption(image, surveyed, options);
  // Without the former brokers' addresses, neither this broker nor its clients can reach them.
  const alone = { ...image, brokers: new Map(), brokerStates: new Map() };
  const records = recordsOf({ ...alone, access: newest.image.access });
  const damagedBackups = [
    ...new Set([...newest.damaged, ...damaged]),
    ...(archive.damagedBackups ?? []),
  ];
  return {
    version: 1,
    clusterId: present(image.clusterId, "the id of a cluster with a backup"),
    brokerId: toBrokerId(brokerId),
    directoryId: "",
    startNumber: 1,
    committed: { index: 0, records },
    logs: [],
    archive: { ...archive, damagedBackups },
    restore: {
      metadata: { name: backup.name, takenMs: backup.takenMs },
      takesOver,
      resumption,
      ...(allowsGaps && { allowsGaps }),
    },
  };
}

/** The restore that has begun in a directory. Rejects for another one, and for a broker's data. */
async function begunRestore(directory: BrokerDirectory, options: ClusterRestore) {
  const { path, keyValue, identity } = directory;
  const note = await loadRecoveryNote(keyValue);
  if (note === undefined && identity.clusterId === undefined) return undefined;
  const [survey] = note?.surveys ?? [];
  if (survey?.restore === undefined) {
    const message = `${path} has the data of cluster ${identity.clusterId}: name an empty directory`;
    throw new CodedError("DIRECTORY_UNUSABLE", message);
  }
  const { clusterId = survey.clusterId, takesOver = false, metadataAtMs } = options;
  // Also shows that this is the store of the first run.
  const { backup } = await backedUpMetadata(options.store, { clusterId, metadataAtMs });
  const isSame =
    clusterId === survey.clusterId &&
    takesOver === survey.restore.takesOver &&
    areSameChoices(options, survey.restore.resumption ?? {}) &&
    (options.allowsGaps === true) === (survey.restore.allowsGaps === true) &&
    (metadataAtMs === undefined || backup.name === survey.restore.metadata.name);
  if (isSame) return { survey, isDone: note?.isDone === true };
  throw new CodedError(
    "DIRECTORY_UNUSABLE",
    `${path} holds a restore with other options: repeat those, or empty the directory`,
  );
}

function withWayOut(error: unknown, path: string): unknown {
  if (!CodedError.is(error) || error.code !== "STORAGE_DAMAGED") return error;
  const message =
    `${error.message}. Repeat the command. If it fails in the same way, put an intact copy ` +
    `of the object back, or empty ${path} and add --allow-gaps to restore everything else`;
  return new CodedError(error.code, message, { cause: error });
}
