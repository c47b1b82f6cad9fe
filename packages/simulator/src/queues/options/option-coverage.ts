export const OPTION_FAULTS = ["a crash", "an election", "a replica move", "a clock jump"] as const;

/** A number for each kind of fault, which grows whenever that fault happens. */
export type FaultTally = Readonly<Record<(typeof OPTION_FAULTS)[number], number>>;

const CASES = ["replaced", "unique job started despite a collision", "maxRunning reached"] as const;

/** A case that is also counted by the faults since its job was stored. */
export type OptionCase = (typeof CASES)[number];

/** What a run counts about the options of queues and jobs. */
export const OPTIONS_COVERED = [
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
