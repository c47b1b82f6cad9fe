import {
  brokerId,
  CodedError,
  decodeJson,
  encodeJson,
  groupNumber,
  shape,
  type Shaped,
} from "@stratalog/base";
import { metadataRecordShape } from "@stratalog/metadata";
import { archiveSurveyShape, restoreShape } from "../restore/archive-survey.ts";

const count = shape.integer(0);

/** The cluster's metadata at an index of the controller's log, as the records that rebuild it. */
const imageShape = shape.exact({ index: count, records: shape.list(metadataRecordShape) });

/** An offset of one partition. */
const partitionOffsetShape = shape.exact({ topicId: shape.text, partition: count, offset: count });
export type SurveyedOffset = Shaped<typeof partitionOffsetShape>;

const contentShape = shape.exact({
  lastTerm: count,
  lastIndex: count,
  nextOffset: count,
  /** The highest term that the replica has seen. */
  term: count,
  /**
   * Absent if the Raft group's members have never changed. `halves` has one list of voters, or the
   * new and the old list during Raft's joint consensus.
   */
  membership: shape.optional(
    shape.exact({ revision: count, halves: shape.list(shape.list(count)) }),
  ),
  /** The log has a change of members that is not in force yet. */
  isChanging: shape.flag,
  /** Only in a coordinator's log: the highest offset that consumers committed, per partition. */
  committed: shape.list(partitionOffsetShape),
});
export type LogContent = Shaped<typeof contentShape>;

const logShape = shape.exact({
  group: shape.converted(count, groupNumber, "a group number"),
  kind: shape.oneOf(["controller", "coordinator", "partition"]),
  topicId: shape.optional(shape.text),
  topic: shape.optional(shape.text),
  partition: shape.optional(count),
  replicaEpoch: count,
  /** Absent when the log is damaged. */
  content: shape.optional(contentShape),
});
export type LogSurvey = Shaped<typeof logShape>;

/** A log that was set aside when its replica moved away or was replaced. */
const setAsideShape = shape.exact({
  group: shape.converted(count, groupNumber, "a group number"),
  topicId: shape.text,
  replicaEpoch: count,
  setAsideMs: count,
  /** Only of an archived topic. */
  firstOffset: shape.optional(count),
  lastTerm: count,
  lastIndex: count,
  nextOffset: count,
});
export type SetAsideSurvey = Shaped<typeof setAsideShape>;

/**
 * A survey: all that `strata cluster recover` needs to know of one data directory. It contains no
 * records of clients.
 */
const surveyShape = shape.exact({
  version: shape.version(1),
  clusterId: shape.text,
  brokerId: shape.converted(count, brokerId, "a broker id"),
  directoryId: shape.text,
  /** The directory counts the broker's starts. This is the number that the next one would get. */
  startNumber: count,
  /** The broker's wall clock when it last ran. Absent if it has stored none. */
  lastWallMs: shape.optional(shape.integer()),
  /** The newest metadata that the directory knows to be committed. */
  committed: imageShape,
  /** Only on a voter of the controller: the metadata with its uncommitted entries applied too. */
  logged: shape.optional(imageShape),
  logs: shape.list(logShape),
  /** Absent when there are none. */
  setAside: shape.optional(shape.list(setAsideShape)),
  /** Absent when the command had no store. */
  archive: shape.optional(archiveSurveyShape),
  restore: shape.optional(restoreShape),
});
export type DirectorySurvey = Shaped<typeof surveyShape>;

/** Reads a list of surveys. Throws INVALID_REQUEST, which names their source. */
export function decodeSurveys(bytes: Uint8Array, source: string): readonly DirectorySurvey[] {
  const decoded = decodeJson(bytes, shape.list(surveyShape));
  if (decoded.ok) return decoded.value;
  throw new CodedError(
    "INVALID_REQUEST",
    `${source} is not from \`strata cluster recover --survey\` of this release: ${decoded.reason}`,
  );
}

/** Equal surveys have equal bytes, whatever the order of the list and of their fields. */
export function encodeSurveys(surveys: readonly DirectorySurvey[]): Uint8Array {
  const sorted = surveys.toSorted((a, b) => a.brokerId - b.brokerId);
  return encodeJson(decodeSurveys(encodeJson(sorted.map(withoutObjectNames)), "a survey"));
}

/** No plan depends on the names of lost objects, so they must not change the digest of the surveys. */
function withoutObjectNames(survey: DirectorySurvey): DirectorySurvey {
  const { archive } = survey;
  if (archive === undefined) return survey;
  const partitions = archive.partitions.map((partition) => {
    const { lostObjects: _, ...stored } = partition;
    return stored;
  });
  return { ...survey, archive: { ...archive, partitions } };
}

/**
 * Whether a plan from an earlier survey still fits a directory. Terms and indexes are ignored,
 * because they grow if the broker is started by mistake. That must not invalidate the plan, which
 * other machines may have carried out already.
 */
export function stillDescribes(earlier: DirectorySurvey, now: DirectorySurvey): boolean {
  const essenceOf = ({ clusterId, directoryId, logs, setAside }: DirectorySurvey): string => {
    const ends = logs.map(({ group, replicaEpoch, content }) => [
      group,
      replicaEpoch,
      content?.nextOffset,
      content?.membership?.revision,
    ]);
    return JSON.stringify([clusterId, directoryId, ends, setAside?.map((log) => log.setAsideMs)]);
  };
  return essenceOf(earlier) === essenceOf(now);
}
