/** What a run counts about unique keys and `maxRunning`. */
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
  "unique job started despite a collision",
  "maxRunning reached",
  "maxRunning reached with an earlier leader's lock",
] as const;
