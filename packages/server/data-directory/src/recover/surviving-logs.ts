import {
  type GroupNumber,
  type ReplicaEpoch,
  type ReplicaIdentity,
  replicaNumber,
} from "@stratalog/base";
import { startNumberOf } from "@stratalog/controller";
import { foundersOf, hasReplica, type MetadataImage, type PlacedGroup } from "@stratalog/metadata";
import type { DirectorySurvey, LogContent, LogSurvey, SetAsideSurvey } from "./directory-survey.ts";

/** An undamaged log in one of the directories. */
interface SurvivingLog extends LogContent {
  readonly replica: ReplicaIdentity;
  readonly isOlderCopy: boolean;
  /** Present when the log was set aside, and so belongs to no replica any more. */
  readonly setAside?: SetAsideSurvey;
}

/** What is left of one Raft group. */
export interface GroupRemains {
  /**
   * The log that would win an election or, without a majority, one that was set aside and has more.
   * Undefined when none is left.
   */
  readonly best: SurvivingLog | undefined;
  /** The highest term that a survivor has seen. */
  readonly term: number;
  /** A majority of its voters is left, so the best log has all that was acknowledged. */
  readonly isComplete: boolean;
  /**
   * The group can run as it is: it is complete, no change of its members is under way, and no log
   * is an outdated copy or has members newer than the metadata.
   */
  readonly canContinue: boolean;
  readonly damagedCount: number;
}

/** Sorts logs as an election does, the most recent first. */
export function compareLogs(a: LogContent, b: LogContent): number {
  return b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex;
}

/**
 * Whether a directory is an outdated copy, such as a restored backup. Each directory counts its
 * broker's starts, and the metadata knows of a start that an outdated copy has not counted.
 */
export function isBehindItself(survey: DirectorySurvey, image: MetadataImage): boolean {
  const registered = image.brokers.get(survey.brokerId);
  if (registered?.directoryId !== survey.directoryId) return false;
  return survey.startNumber <= (startNumberOf(registered.incarnation) ?? 0);
}

/** The logs of all surveyed directories, by group. */
export class SurvivingLogs {
  readonly #image: MetadataImage;
  readonly #logs = new Map<GroupNumber, (LogSurvey & { readonly survey: DirectorySurvey })[]>();
  readonly #setAside = new Map<GroupNumber, SurvivingLog[]>();

  constructor(surveys: readonly DirectorySurvey[], image: MetadataImage) {
    this.#image = image;
    for (const survey of surveys) {
      for (const log of survey.logs) {
        this.#logs.getOrInsert(log.group, []).push({ ...log, survey });
      }
      for (const log of survey.setAside ?? []) {
        const others = this.#setAside.get(log.group) ?? [];
        this.#setAside.set(log.group, [...others, survivorOf(log, survey)]);
      }
    }
  }

  remainsOf({ group, topic, set }: PlacedGroup): GroupRemains {
    const found = this.#logs.get(group)?.filter(({ topicId }) => topicId === topic?.topicId) ?? [];
    const setAside = (this.#setAside.get(group) ?? [])
      .filter((log) => log.setAside?.topicId === topic?.topicId)
      .toSorted(compareLogs);
    const oldReplicas = setAside.map((log) => log.replica);
    const logs = found
      .flatMap(({ content, survey, replicaEpoch }): SurvivingLog[] => {
        const replica = { brokerId: survey.brokerId, replicaEpoch: replicaEpoch as ReplicaEpoch };
        // Metadata from before a move opens a replica again, empty, beside its old files.
        const isOlderCopy = isBehindItself(survey, this.#image) || hasReplica(oldReplicas, replica);
        return content === undefined ? [] : [{ ...content, replica, isOlderCopy }];
      })
      .toSorted(compareLogs);
    // Among equal logs the group's number chooses, so that the survivors share the load.
    const equals = logs.filter((log) => compareLogs(log, logs[0] ?? log) === 0);
    const best = equals[group % equals.length];
    // An outdated copy may lack acknowledged entries, so it does not count towards a majority.
    const voting = logs.filter((log) => !log.isOlderCopy).map((log) => replicaNumber(log.replica));
    // One list of voters, or two during Raft's joint consensus. Each needs its own majority.
    const halves = best?.membership?.halves ?? [foundersOf(set).map(replicaNumber)];
    const isComplete =
      best?.isChanging === false &&
      halves.every((half) => 2 * half.filter((id) => voting.includes(id)).length > half.length);
    const revision = set.revision ?? 0;
    const isKnown = (log: SurvivingLog): boolean =>
      !log.isOlderCopy &&
      !log.isChanging &&
      (log.membership?.revision ?? 0) <= revision &&
      log.replica.replicaEpoch < this.#image.nextEpoch;
    return {
      best: isComplete ? best : (setAside.find((log) => hasMore(log, best)) ?? best),
      term: Math.max(0, ...[...logs, ...setAside].map(({ term }) => term)),
      isComplete,
      canContinue: isComplete && set.wanted === undefined && logs.every(isKnown),
      damagedCount: found.length - logs.length,
    };
  }
}

function survivorOf(setAside: SetAsideSurvey, { brokerId }: DirectorySurvey): SurvivingLog {
  const { lastTerm, lastIndex, nextOffset, replicaEpoch } = setAside;
  const content = { lastTerm, lastIndex, nextOffset, term: lastTerm, isChanging: false };
  const replica = { brokerId, replicaEpoch: replicaEpoch as ReplicaEpoch };
  return { ...content, committed: [], replica, isOlderCopy: true, setAside };
}

/** The term of a log without records says nothing: it rises with each start of an empty replica. */
function hasMore(setAside: LogContent, best: LogContent | undefined): boolean {
  if (best === undefined || best.nextOffset === 0) return true;
  return setAside.nextOffset > best.nextOffset && setAside.lastTerm >= best.lastTerm;
}
