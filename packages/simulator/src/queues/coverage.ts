import { OPTIONS_COVERED } from "./options/option-coverage.ts";
import { SCHEDULES_COVERED } from "./schedules/schedule-coverage.ts";

/** Everything that a run counts. A sum over many seeds shows a zero for what never happened. */
const COVERED = [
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
  "sent again",
  "call at a replaced leader",
  "worker died",
  "worker blocked",
  "worker cut off",
  "worker closed",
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
  "disk full",
  "fault at a step",
  ...OPTIONS_COVERED,
  ...SCHEDULES_COVERED,
] as const;

type Covered = (typeof COVERED)[number];

/** How often each thing happened in one run. */
export class Coverage {
  readonly counts = new Map<string, number>(COVERED.map((name) => [name, 0]));

  add(name: Covered | `fault ${string}`, count = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + count);
  }
}
