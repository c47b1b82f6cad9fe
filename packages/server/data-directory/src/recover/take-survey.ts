import { brokerId, CodedError, CONTROLLER_GROUP, decodeJson, present } from "@stratalog/base";
import {
  CONTROLLER_PREFIX,
  loadImage,
  metadataMachine,
  STORED_METADATA_PREFIX,
} from "@stratalog/controller";
import type { RecoveredGroup } from "@stratalog/log-store";
import { recordsOf } from "@stratalog/metadata";
import { replayWholeLog, StateSnapshotStore } from "@stratalog/state-machine";
import { SAVED_CLOCK_KEY, savedClockShape } from "../directory/saved-clock.ts";
import { nextStartNumber } from "../directory/start-count.ts";
import { highestCommitted } from "./coordinator-state.ts";
import type { DirectorySurvey, LogContent, LogSurvey } from "./directory-survey.ts";
import { surveySetAside } from "./set-aside-copies.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

/**
 * Describes the metadata and the logs in a data directory, as input for an offline recovery. The
 * result stays the same until the directory's broker runs again.
 */
export async function takeSurvey(stopped: StoppedDirectory): Promise<DirectorySurvey> {
  const { keyValue, identity } = stopped.directory;
  const snapshots = new StateSnapshotStore(keyValue, CONTROLLER_PREFIX);
  // Committed metadata may be in two places: the snapshot of a controller replica, and the copy
  // that every broker stores. The newer one counts.
  const applied = await loadImage(snapshots);
  const stored = await loadImage(new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX));
  const { image, index } = stored.index >= applied.index ? stored : applied;
  const logs: LogSurvey[] = [];
  // Only with a log of the controller: the metadata with its uncommitted entries applied too.
  let logged: DirectorySurvey["logged"];
  for (const found of stopped.logs.groups().toSorted((a, b) => a.group - b.group)) {
    const content = await unlessDamaged(found, async () => {
      if (found.group === CONTROLLER_GROUP) {
        const last = await replayWholeLog(
          metadataMachine,
          snapshots,
          stopped.logs.view(found.group),
        );
        logged = { index: last.index, records: recordsOf(last.state) };
      }
      return contentOf(stopped, found);
    });
    logs.push({ ...found.descriptor, ...(content && { content }) });
  }
  const setAside = await surveySetAside(stopped, image);
  const saved = await keyValue.get(SAVED_CLOCK_KEY);
  const clock = saved && decodeJson(saved, savedClockShape);
  return {
    version: 1,
    clusterId: present(identity.clusterId, "the directory's cluster"),
    brokerId: brokerId(identity.brokerId),
    directoryId: identity.directoryId,
    startNumber: await nextStartNumber(keyValue),
    ...(clock?.ok === true && { lastWallMs: Math.floor(clock.value.wallMs) }),
    committed: { index, records: recordsOf(image) },
    ...(logged && { logged }),
    logs,
    ...(setAside.length > 0 && { setAside }),
  };
}

async function unlessDamaged(
  { state }: RecoveredGroup,
  read: () => Promise<LogContent>,
): Promise<LogContent | undefined> {
  try {
    return state === "damaged" ? undefined : await read();
  } catch (error) {
    if (CodedError.from(error).code === "STORAGE_DAMAGED") return undefined;
    throw error;
  }
}

async function contentOf(
  stopped: StoppedDirectory,
  { group, descriptor }: RecoveredGroup,
): Promise<LogContent> {
  const log = stopped.logs.view(group);
  const { lastIndex, nextOffset, membership } = log;
  const { voters = [], votersOutgoing = [] } = membership?.confState ?? {};
  // One list of voters, or the new and the old list during Raft's joint consensus.
  const halves = [voters, votersOutgoing].filter((half) => half.length > 0);
  return {
    lastTerm: Number(log.term(lastIndex)),
    lastIndex,
    nextOffset,
    term: log.hardState.term,
    ...(membership && { membership: { revision: membership.revision, halves } }),
    isChanging: log.configIndexes.some((index) => index > (membership?.index ?? 0)),
    committed: descriptor.kind === "coordinator" ? await highestCommitted(stopped, descriptor) : [],
  };
}
