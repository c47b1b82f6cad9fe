import { CodedError, type KeyValueStore } from "@stratalog/base";
import { decodeSurveys, type DirectorySurvey, encodeSurveys } from "./directory-survey.ts";

const SURVEYS_KEY = "recovery/surveys";
const DONE_KEY = "recovery/done";
const RESTORED_KEY = "recovery/restored";

/**
 * Marks a data directory that an offline recovery has begun to change. `surveys` describe the
 * surviving directories as they were before the recovery, so a repeated command arrives at the same
 * plan. Once the recovery is done, the next start of the broker deletes the note.
 */
export interface RecoveryNote {
  readonly surveys: readonly DirectorySurvey[];
  readonly isDone: boolean;
}

/** The note of a directory; undefined when no recovery has begun since its last start. */
export async function loadRecoveryNote(store: KeyValueStore): Promise<RecoveryNote | undefined> {
  const bytes = await store.get(SURVEYS_KEY);
  if (bytes === undefined) return undefined;
  const done = await store.get(DONE_KEY);
  const source = "the note of an earlier recovery";
  const surveys = decodeSurveys(bytes, source);
  if (done === undefined) return { surveys, isDone: false };
  if (surveys.length > 0) return { surveys, isDone: true };
  // Release 0.4.0 kept the survey of a finished restore in `done`.
  return { surveys: decodeSurveys((await store.get(RESTORED_KEY)) ?? done, source), isDone: true };
}

/** The first change of a recovery, durable when it resolves. */
export function noteBegun(
  store: KeyValueStore,
  surveys: readonly DirectorySurvey[],
): Promise<void> {
  return store.write([{ type: "put", key: SURVEYS_KEY, value: encodeSurveys(surveys) }], {
    sync: true,
  });
}

/** The last change of a recovery, durable when it resolves. */
export function noteDone(store: KeyValueStore): Promise<void> {
  return store.write([{ type: "put", key: DONE_KEY, value: Uint8Array.of(1) }], { sync: true });
}

/** The last change of a restore. It moves the survey to a key of its own. */
export function noteRestored(store: KeyValueStore, survey: DirectorySurvey): Promise<void> {
  const changes = [
    { type: "put", key: SURVEYS_KEY, value: encodeSurveys([]) },
    { type: "put", key: DONE_KEY, value: encodeSurveys([]) },
    { type: "put", key: RESTORED_KEY, value: encodeSurveys([survey]) },
  ] as const;
  return store.write(changes, { sync: true });
}

/**
 * Deletes the note before a broker runs. Rejects with DIRECTORY_UNUSABLE in the middle of a
 * recovery.
 */
export async function endRecovery(store: KeyValueStore, path: string): Promise<void> {
  const note = await loadRecoveryNote(store);
  if (note === undefined) return;
  if (!note.isDone && note.surveys[0]?.restore !== undefined) {
    const message = `the restore into ${path} was interrupted: repeat \`strata cluster restore\``;
    throw new CodedError("DIRECTORY_UNUSABLE", message);
  }
  if (!note.isDone) {
    throw new CodedError(
      "DIRECTORY_UNUSABLE",
      `the recovery of ${path} was interrupted: run \`strata cluster recover ${path} --execute\``,
    );
  }
  const changes = [SURVEYS_KEY, DONE_KEY, RESTORED_KEY].map((key) => ({
    type: "delete" as const,
    key,
  }));
  await store.write(changes, { sync: true });
}
