import type { Coverage } from "../runner/coverage.ts";

export const OPTION_FAULTS = ["a crash", "an election", "a replica move", "a clock jump"] as const;

/** A number for each kind of fault, which grows whenever that fault happens. */
export type FaultTally = Readonly<Record<(typeof OPTION_FAULTS)[number], number>>;

const CASES = ["replaced", "unique job started despite a collision", "maxRunning reached"] as const;

/** A case that is also counted by the faults since its job was stored. */
export type OptionCase = (typeof CASES)[number];

/** What a run counts about the options of queues and jobs. */
const OPTIONS_COVERED = [
  "replaced while unseen",
  "replaced while waiting",
  "replaced while delayed",
  "replaced while locked",
  "replaced while retrying",
  "replaced while yielded",
  "replaced while resting",
  "replaced while dead",
  "replaced ahead of the scan",
  "replaced job left its lock",
  "unique job started",
  "maxRunning reached with an earlier leader's lock",
  "aborted",
  "aborted job expired",
  "failed under its own retry settings",
  ...CASES,
  ...CASES.flatMap((name) => OPTION_FAULTS.map((fault) => `${name} after ${fault}` as const)),
] as const;

/** What a run counts about schedules. "After" means: since the same schedule's previous job. */
const SCHEDULES_COVERED = [
  "schedule set",
  "schedule removed",
  "schedule fenced",
  "schedule fired",
  "schedule fired by a cron pattern",
  "schedule fired by stale metadata",
  "schedule fired after a change",
  "schedule fired after its recreation",
  "schedule fired after a crash",
  "schedule fired after an election",
  "schedule fired after a replica move",
  "schedule fired after a jump ahead",
  "schedule fired after a jump back",
  "schedule missed a time",
  "schedule announcement void",
  "schedule resumed",
] as const;

/** Everything that a run counts. A sum over many seeds shows a zero for what never happened. */
export const QUEUES_COVERED = [
  "job",
  "job delayed",
  "job folded",
  "job with a bad header",
  "batch compressed",
  "batch cut",
  "taken",
  "taken again",
  "taken before its record committed",
  "taken before an older job",
  "taken before a more urgent job",
  "taken ahead of its key",
  "done",
  "retried",
  "released",
  "yielded",
  "expired",
  "spared by a crash",
  "begun alone",
  "dead by attempts",
  "dead by its worker",
  "revived",
  "purged",
  "lost to a deletion",
  "renewed",
  "renewal refused",
  "settlement lost",
  "settlement finished",
  "done under a later leader",
  "call at a replaced leader",
  "worker blocked",
  "worker closed",
  "worker paused",
  "concurrency changed",
  "given back by name",
  "only attempt started",
  "upgrade finished",
  "outcome done",
  "outcome dead",
  "outcome cancelled",
  "outcome replaced",
  "outcome lost",
  "outcome unknown",
  "outcome told again",
  "result read",
  "crash after a result was stored",
  "key at its limit",
  "key at its limit with an earlier leader's lock",
  "queue opened",
  "queue deleted",
  "queue paused",
  "queue reset",
  "metadata late",
  "bound entries",
  "bound look-ahead",
  "bound locks",
  "bound hold",
  "producer refused",
  "records removed",
  "records deleted",
  "leader elected",
  "restart from a snapshot",
  "snapshot installed",
  "copy adopted",
  "states compared",
  "counts compared",
  "clock jumped",
  "backoff moved",
  ...OPTIONS_COVERED,
  ...SCHEDULES_COVERED,
] as const;

export type QueueCoverage = Coverage<(typeof QUEUES_COVERED)[number]>;
