import { type GroupNumber, type Shaped, shape } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import { declareCall, jsonBody, type RaftHost } from "@stratalog/raft-host";
import { answeredIndex, sampleAt, sampleShape } from "./log-sample.ts";

const count = shape.integer(0);
const queryShape = shape.object({ group: count, replica: count, indexes: shape.list(count) });
const answerShape = shape.object({
  group: count,
  term: count,
  lastIndex: count,
  /** The asked entries; for those beyond the log, its last telling one. */
  samples: shape.list(sampleShape),
  /** Only for a voter. A new replica rightly begins below these offsets, without old values. */
  tombstones: shape.optional(shape.object({ removedBelow: count, agreedBelow: count })),
});
export type AuditQuery = Shaped<typeof queryShape>;
export type AuditAnswer = Shaped<typeof answerShape>;

/** Asks a broker about the logs that it leads. Other groups get no answer. */
export const AUDIT = declareCall({
  method: "replicas.audit",
  callers: "members",
  request: jsonBody(shape.list(queryShape)),
  answer: jsonBody(shape.list(answerShape)),
});

/** Answers one log after the other, so that the reads stay out of the way of consumers. */
export async function answerAudit(
  { logs, host }: { readonly logs: LogStore; readonly host: RaftHost },
  queries: readonly AuditQuery[],
): Promise<readonly AuditAnswer[]> {
  const answers: AuditAnswer[] = [];
  for (const query of queries) {
    // The cast is safe: an unknown number finds no group.
    const group = query.group as GroupNumber;
    const [raft, log] = [host.group(group), logs.group(group)];
    if (raft?.role !== "leader" || log === undefined) continue;
    const isVoter = raft.membership.confState.voters.includes(query.replica);
    const tombstones = {
      removedBelow: Math.max(log.tombstonesRemovedBelow, log.endsRemovedBelow),
      agreedBelow: log.agreedCleanOffset,
    };
    const info = {
      group,
      term: raft.term,
      lastIndex: log.lastIndex,
      ...(isVoter && { tombstones }),
    };
    const indexes = new Set(query.indexes.map((index) => answeredIndex(log, index)));
    const samples = await Promise.all([...indexes].map((index) => sampleAt(log, index)));
    answers.push({ ...info, samples: samples.filter((each) => each !== undefined) });
  }
  return answers;
}
