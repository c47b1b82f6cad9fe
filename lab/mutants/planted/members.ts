import type { Mutant } from "../mutant.ts";

/** Bugs in changes of a Raft group's members, the suite `members`. */
export const PLANTED_IN_MEMBERS: readonly Mutant[] = [
  {
    id: "a joiner counts itself among the founders",
    path: "packages/log/raft-host/src/io/membership/group-members.ts",
    find: "voters: founders }",
    replace: "voters: [...new Set([...founders, self])] }",
  },
  {
    id: "the index of a snapshot's membership is ignored",
    path: "packages/log/raft-host/src/io/hosted-group.ts",
    find: "this.members.install(membership);",
    replace: "this.members.install({ ...membership, index });",
  },
  {
    id: "a learner is promoted with 90 % of the log",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: "Math.max(view.recentCommitIndex, view.membership.index)",
    replace: "0.9 * view.lastIndex",
  },
  {
    id: "learners count for a majority",
    path: "packages/raft-ts/src/core/commit.ts",
    find: "jointCommitted(state.confState,",
    replace:
      "jointCommitted({ ...state.confState, voters: leader.progress.items.map(({ id }) => id) },",
  },
  {
    id: "the core transfers its leadership to a learner",
    path: "packages/raft-ts/src/core/leader.ts",
    find: " || !isVoter(state.confState, to)",
    replace: "",
  },
  {
    id: "the leadership goes to a voter that becomes a learner",
    path: "packages/log/raft-host/src/io/hosted-group.ts",
    find: " || !this.membership.confState.voters.includes(to)",
    replace: "",
  },
  {
    id: "a stale revision is followed",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: "wanted.revision < revision",
    replace: "false",
  },
  {
    id: "a change is settled before the voters know it durably",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: " && view.areVotersConfirmed",
    replace: "",
  },
  {
    id: "a cancelled change is settled without an entry",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: "revision === wanted.revision && ",
    replace: "",
  },
  {
    id: "a learner must reach the end of a growing log",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: "Math.max(view.recentCommitIndex,",
    replace: "Math.max(view.lastIndex,",
  },
  {
    id: "voters change without a live majority",
    path: "packages/log/raft-host/src/core/member-plan.ts",
    find: " || !hasMajority(view, wanted.replicas)",
    replace: "",
  },
  {
    id: "an applied membership is not stored",
    path: "packages/log/raft-host/src/io/hosted-group.ts",
    find: "takeStateWrite(membership)",
    replace: "takeStateWrite(undefined)",
  },
  {
    id: "a snapshot's membership is not stored",
    path: "packages/log/raft-host/src/io/group-storage.ts",
    find: "membership.index === 0 ? undefined : membership",
    replace: "undefined",
  },
  {
    id: "a snapshot takes a membership back",
    path: "packages/log/raft-host/src/io/inbox.ts",
    find: "hosted.members.withNewest(whole)",
    replace: "whole",
  },
  {
    id: "a snapshot lacks a change that its state covers",
    path: "packages/log/raft-host/src/io/snapshot-source.ts",
    find: "configIndex <= source.membership.index",
    replace: "true",
  },
  {
    id: "a restart skips a change that was not stored",
    path: "packages/log/raft-host/src/io/create-node.ts",
    find: ", unappliedConfigIndex - 1",
    replace: "",
  },
  {
    id: "a configuration frame goes before its membership is stored",
    path: "packages/log/log-store/src/io/groups/group-log.ts",
    find: "lastIndex >= this.#writer.unappliedConfigIndex",
    replace: "false",
  },
  {
    id: "a full leader refuses changes",
    path: "packages/raft-ts/src/core/replication.ts",
    find: 'entries.some((entry) => entry.type === "normal")',
    replace: "true",
  },
  {
    id: "a sole voter leaves its reads pending",
    path: "packages/raft-ts/src/core/membership/reconfigure.ts",
    find: "  answerConfirmedReads(state, leader);\n",
    replace: "",
  },
  {
    id: "a successor is asked only once",
    path: "packages/log/raft-host/src/io/membership/member-steps.ts",
    find: "view.progressOf(transferee).match === view.lastIndex",
    replace: "false",
  },
  {
    id: "followers wait for a demoted leader",
    path: "packages/log/raft-host/src/io/hosted-group.ts",
    find: "followsVoter && ",
    replace: "false && ",
  },
  {
    id: "a removed replica wakes its group",
    path: "packages/log/raft-host/src/io/inbox.ts",
    find: " && isOfFormerVoter(hosted, message)",
    replace: " && false",
  },
  {
    id: "a group hibernates during a change",
    path: "packages/log/raft-host/src/io/liveness/group-hibernation.ts",
    find: " && !isChanging()",
    replace: "",
  },
];
