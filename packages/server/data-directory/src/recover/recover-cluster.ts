import { idName } from "@stratalog/archive";
import { CodedError, decodeUtf8 } from "@stratalog/base";
import { type ArchiveSource, surveyArchive } from "../restore/survey-archive.ts";
import { applyRecovery, downloadFor } from "./apply-recovery.ts";
import { checkTakeOver } from "./check-take-over.ts";
import { type DirectorySurvey, encodeSurveys, stillDescribes } from "./directory-survey.ts";
import { loadRecoveryNote, noteBegun, noteDone, type RecoveryNote } from "./recovery-note.ts";
import { planRecovery, type RecoveryPlan } from "./recovery-plan.ts";
import { type RecoveryReport, reportOfPlan } from "./recovery-report.ts";
import {
  type DiskEnvironment,
  openStoppedDirectory,
  type StoppedDirectory,
} from "./stopped-directory.ts";
import { newestMetadata } from "./surviving-metadata.ts";
import { takeSurvey } from "./take-survey.ts";

/** A data directory on this machine. */
export interface LocalDirectory {
  readonly environment: DiskEnvironment;
  readonly path: string;
}

interface Surveyed extends StoppedDirectory {
  /** Stored in the directory when a recovery begins there; undefined before. */
  readonly note: RecoveryNote | undefined;
  /** Its own survey, or all surveys of the recovery that has begun in it. */
  readonly surveys: readonly DirectorySurvey[];
}

/**
 * Takes the survey of each directory: the description of its logs and metadata that other machines
 * need to plan the same recovery. Rejects as `recoverCluster` does.
 */
export function surveyDirectories(
  directories: readonly LocalDirectory[],
  archive?: ArchiveSource,
): Promise<readonly DirectorySurvey[]> {
  return withSurveyed(directories, async (local) => {
    const surveys = onePerBroker(await ownSurveys(local, () => true, archive));
    // A survey of the store lets a recovery take it over, also on a machine that cannot read it.
    await checkPlan(planRecovery(surveys), directories, archive);
    return surveys;
  });
}

/**
 * Plans a cluster of the surviving directories, and changes those on this machine unless it is a
 * dry run or no recovery is needed. An interrupted call is completed by the next one. Rejects with
 * DIRECTORY_IN_USE, DIRECTORY_UNUSABLE, STORAGE_DAMAGED, CLUSTER_ID_MISMATCH or INVALID_REQUEST.
 */
export function recoverCluster(options: {
  readonly directories: readonly LocalDirectory[];
  /** The surveys of the other machines. Those of this one may be among them. */
  readonly surveys: readonly DirectorySurvey[];
  readonly isDryRun: boolean;
  /** The cluster's store. A partition is taken from it if it is ahead of every surviving log. */
  readonly archive?: ArchiveSource | undefined;
  /** Recovers although no majority is lost, which separates the cluster from its archived data. */
  readonly needsNewId?: boolean | undefined;
}): Promise<RecoveryReport> {
  return withSurveyed(options.directories, async (local) => {
    const isMissing = (now: DirectorySurvey): boolean =>
      !options.surveys.some((earlier) => stillDescribes(earlier, now));
    // All machines must plan from the same surveys. So a directory's fresh survey is used only if
    // no recovery has begun in it, and none of the given surveys still describes it.
    const own = await ownSurveys(local, isMissing, options.archive);
    const surveys = onePerBroker([...own, ...options.surveys]);
    for (const each of local) checkSamePlan(each, surveys);
    const plan = planRecovery(surveys);
    const report = reportOfPlan(
      plan,
      options.needsNewId === true || local.some(({ note }) => note !== undefined),
    );
    if (options.isDryRun || !report.isNeeded) return report;
    const pending = local.filter(({ note }) => note?.isDone !== true);
    if (pending.length > 0) await checkPlan(plan, options.directories, options.archive);
    const download = downloadFor(plan, pending, options.archive);
    // All directories store the surveys before any is changed, so a rerun makes the same plan.
    for (const { directory } of pending) await noteBegun(directory.keyValue, surveys);
    for (const stopped of pending) {
      await Promise.race([applyRecovery(stopped, plan, download), stopped.failure]);
      await noteDone(stopped.directory.keyValue);
    }
    return report;
  });
}

async function checkPlan(
  plan: RecoveryPlan,
  [first]: readonly LocalDirectory[],
  archive: ArchiveSource | undefined,
): Promise<void> {
  if (archive !== undefined && first !== undefined)
    await checkTakeOver(plan, archive, first.environment);
}

/** The surveys of begun recoveries, and the wanted fresh ones. The first of these gets the store's. */
async function ownSurveys(
  local: readonly Surveyed[],
  isWanted: (survey: DirectorySurvey) => boolean,
  source: ArchiveSource | undefined,
): Promise<readonly DirectorySurvey[]> {
  const begun = local.flatMap(({ note }) => note?.surveys ?? []);
  const isNew = (now: DirectorySurvey): boolean =>
    isWanted(now) && !begun.some((earlier) => stillDescribes(earlier, now));
  const fresh = local
    .flatMap(({ note, surveys }) => (note === undefined ? surveys.filter(isNew) : []))
    .toSorted((a, b) => a.brokerId - b.brokerId);
  const [first] = fresh;
  if (source === undefined || first === undefined) return [...begun, ...fresh];
  const { image } = newestMetadata(fresh);
  if (image.archive === undefined) return [...begun, ...fresh];
  const { claimedBy, storeId } = image.archive;
  // The survivors may have stopped before they heard that the cluster had claimed its store.
  if ((await source.store.get(idName(claimedBy ?? first.clusterId, storeId))) === undefined) {
    if (claimedBy === undefined) return [...begun, ...fresh];
    const message = `${source.store.url} is not the archive of cluster ${first.clusterId}`;
    throw new CodedError("INVALID_REQUEST", `${message}: give the brokers' remote.storage.url`);
  }
  const nowMs = Math.floor(local[0]?.clock.wallMs() ?? 0);
  const archive = await surveyArchive(source, image, { nowMs });
  return [...begun, ...fresh.with(0, { ...first, archive })];
}

async function withSurveyed<T>(
  directories: readonly LocalDirectory[],
  use: (local: readonly Surveyed[]) => Promise<T>,
): Promise<T> {
  const opened: StoppedDirectory[] = [];
  try {
    const local: Surveyed[] = [];
    for (const { environment, path } of directories) {
      const stopped = await openStoppedDirectory(environment, path);
      opened.push(stopped);
      const note = await loadRecoveryNote(stopped.directory.keyValue);
      local.push({ ...stopped, note, surveys: note?.surveys ?? [await takeSurvey(stopped)] });
    }
    return await use(local);
  } finally {
    await Promise.all(opened.map((stopped) => stopped.close()));
  }
}

function onePerBroker(surveys: readonly DirectorySurvey[]): readonly DirectorySurvey[] {
  const byBroker = new Map<number, DirectorySurvey>();
  const textOf = (survey: DirectorySurvey): string => decodeUtf8(encodeSurveys([survey]));
  for (const survey of surveys) {
    const other = byBroker.get(survey.brokerId);
    if (other !== undefined && textOf(other) !== textOf(survey)) {
      throw new CodedError(
        "INVALID_REQUEST",
        `broker ${survey.brokerId} has run since its survey, or two data directories of it were ` +
          "named: leave out one that is recovered already, or take the surveys again",
      );
    }
    byBroker.set(survey.brokerId, survey);
  }
  return [...byBroker.values()];
}

/** Refuses to add directories to a recovery that has begun: they would change its plan. */
function checkSamePlan({ note, directory }: Surveyed, surveys: readonly DirectorySurvey[]): void {
  if (note === undefined || note.surveys.length === surveys.length) return;
  const brokers = note.surveys.map(({ brokerId }) => brokerId).join(", ");
  throw new CodedError(
    "INVALID_REQUEST",
    `${directory.path} is part of a recovery from broker ${brokers} already, which no other ` +
      "directory can join; read that one with `strata log export`",
  );
}
