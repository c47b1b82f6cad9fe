import type { Dice } from "@stratalog/simulator";
import { ERASABLE_ROT, ROT_KINDS } from "../faults/disk-rot.ts";
import { type FaultName, weighted } from "../faults/fault-list.ts";
import { ROLLBACKS_COVERED } from "../faults/rolled-back-disk.ts";
import type { Plan } from "../runner/simulation.ts";
import { ARCHIVE_SETTING, WAYS_TO_CONNECT } from "../runner/world.ts";
import { COMPRESSION_COVERED, compressedSegments } from "./inside/compressed-segments.ts";
import { diskTime } from "./inside/disk-time.ts";
import { emptyLogs } from "./inside/empty-logs.ts";
import { intactBytes } from "./inside/intact-bytes.ts";
import { burstySends, limits } from "./inside/limits.ts";
import { logStarts } from "./inside/log-starts.ts";
import { replicaParts } from "./inside/replica-parts.ts";
import { slowReaders } from "./inside/slow-readers.ts";
import { syncedRecords } from "./inside/synced-records.ts";
import { pairsOf, SharedTopic } from "./shared-topic.ts";
import { administration } from "./workloads/administration.ts";
import { DEADLINES_COVERED, deadlines } from "./workloads/deadlines.ts";
import { emptying } from "./workloads/emptying.ts";
import { entities } from "./workloads/entities.ts";
import { erasures } from "./workloads/erasures.ts";
import { groups } from "./workloads/groups.ts";
import { jobs } from "./workloads/jobs.ts";
import { keptObjects } from "./workloads/kept-objects.ts";
import { lookups } from "./workloads/lookups.ts";
import { mistakes } from "./workloads/mistakes.ts";
import { orderedProjections, projections } from "./workloads/projections.ts";
import { promptService } from "./workloads/prompt-service.ts";
import { expiresSoon, QUIET_SPELL_MS, quietSpell } from "./workloads/quiet-spell.ts";
import { replays } from "./workloads/replays.ts";
import { REUSED_NAME_COVERED, reusedName } from "./workloads/reused-name.ts";
import { sends } from "./workloads/sends.ts";
import {
  SMALL_DISK_BYTES,
  SMALL_DISK_RESERVE_BYTES,
  SMALL_DISKS_COVERED,
  smallDisks,
} from "./workloads/small-disks.ts";
import { TOTALS_COVERED, totals } from "./workloads/totals.ts";
import { transactions } from "./workloads/transactions.ts";
import { UNDONE_DELETIONS_COVERED, undoneDeletions } from "./workloads/undone-deletions.ts";
import { views } from "./workloads/views.ts";

/** Each runs if it can use one of the topics. */
const WORKLOADS = [transactions, entities, jobs, erasures, mistakes];
/** Each runs in half of the seeds. */
const READERS = [groups, replays, views, projections, orderedProjections];

/** A run has only some of these families, so that each strikes often enough to matter. */
const FAULT_FAMILIES: readonly (readonly FaultName[])[] = [
  ["kill", "pause", "crash in an erasure"],
  ["power cut", "power cut of all", "long outage"],
  ["clock jump", "boot with a wrong clock"],
  ["full disk", "slow disk"],
  ["damaged index", "stalled index", "deleted index"],
  ["failing archive", "failing archive"],
  ["deleted records", "deleted records"],
  ["death of a client", "pause of a client", "broken streams"],
];
const FAMILIES_OF_REPLICAS: typeof FAULT_FAMILIES = [
  ["isolation", "cut link", "isolated leader", "lagging replica", "replaced leader"],
  ["move", "move", "transfer"],
  ["replaced disk", "replaced disk", "replaced disk"],
  ["damage", "scrub of all", "crash in a repair", "power cut of all"],
];
const ROLLBACK_FAULTS = weighted({
  "rolled-back disk": 4,
  "power cut": 1,
  "power cut of all": 1,
  "cut link": 1,
});
const STEPS = [
  "batch",
  "batch answered",
  "read",
  "endTransaction",
  "round of compaction",
  "copy adopted",
];
/** The first segments have to close, and a checkpoint has to cover them. */
const COMPRESSION_MS = 2_000;
const SETTINGS = ["broker.heartbeat.interval.ms=500", "broker.session.timeout.ms=2500"];

/** Any workloads share topics with any features, on any cluster, and everything must finish. */
export function allPreset(dice: Dice): Plan<SharedTopic> {
  const roomy = busyPlan(dice);
  const plan = dice.fork("disk bytes").oneIn(5)
    ? withSmallDisks(roomy)
    : withStates(withDeletions(roomy, dice.fork("deletions")), dice.fork("totals"));
  if (!plan.topics.some(expiresSoon) || dice.oneIn(3)) return plan;
  const stormMs = plan.stormMs + QUIET_SPELL_MS;
  return { ...plan, stormMs, workloads: [quietSpell, ...plan.workloads] };
}

function withSmallDisks(plan: Plan<SharedTopic>): Plan<SharedTopic> {
  return {
    ...plan,
    diskBytes: SMALL_DISK_BYTES,
    settings: [...(plan.settings ?? []), `disk.reserve.bytes=${SMALL_DISK_RESERVE_BYTES}`],
    workloads: [smallDisks, ...plan.workloads],
  };
}

/** A disk that fills up rightly takes the room of deleted topics, so those runs delete none. */
function withDeletions(plan: Plan<SharedTopic>, dice: Dice): Plan<SharedTopic> {
  if (plan.faults.includes("full disk")) return plan;
  const drawn = [undoneDeletions, reusedName].filter(() => dice.oneIn(2));
  return { ...plan, workloads: [...drawn, ...plan.workloads] };
}

/** A run has at most one workload with states, because each takes much time. */
function withStates(plan: Plan<SharedTopic>, dice: Dice): Plan<SharedTopic> {
  const drawn = dice.oneIn(3) ? [totals] : dice.oneIn(3) ? [deadlines] : [];
  return { ...plan, workloads: [...drawn, ...plan.workloads] };
}

function busyPlan(dice: Dice): Plan<SharedTopic> {
  const founders = dice.pick([1, 3, 3, 3, 3, 5]);
  const topics = dice
    .pick([["a"], ["a"], ["a", "b"]])
    .map((name) => new SharedTopic(name, dice, dice.fork(`compression in ${name}`).oneIn(3)));
  const families = [...FAULT_FAMILIES, ...(founders > 1 ? FAMILIES_OF_REPLICAS : [])];
  const drawn = dice.oneIn(10) ? [] : families.filter(() => dice.oneIn(3)).flat();
  const hasRollback = founders > 1 && drawn.length > 0 && dice.fork("rollback").oneIn(4);
  const faults = hasRollback ? [...drawn, ...ROLLBACK_FAULTS] : drawn;
  const compressionMs = topics.some((topic) => topic.has("compression")) ? COMPRESSION_MS : 0;
  const hasTrueClocks = !faults.includes("clock jump");
  const plan: Plan<SharedTopic> = {
    founders,
    hasSpare: founders === 3 && faults.includes("move"),
    settings: SETTINGS,
    topics,
    workloads: [
      dice.oneIn(2) ? burstySends(dice) : sends,
      ...WORKLOADS,
      ...READERS.filter(() => dice.oneIn(2)),
      administration,
      lookups(hasTrueClocks),
      promptService,
      // These look inside the simulated brokers and disks.
      limits,
      diskTime(faults.length > 0),
      syncedRecords,
      intactBytes,
      compressedSegments(faults.length > 0),
      logStarts(faults.length > 0),
      replicaParts,
      emptyLogs(faults),
      emptying,
    ],
    faults,
    steps: dice.oneIn(3) ? STEPS : [],
    pauseMsMax: dice.pick([200, 400, 800]),
    // A wrong clock may lengthen a window by as much, and the run waits for windows to end.
    skewsMs: [-10_000, -2_000, 0, 2_000, 10_000],
    damage: topics.some((topic) => topic.has("erasure")) ? ERASABLE_ROT : ROT_KINDS,
    lateOdds: faults.length > 0 && dice.oneIn(2) ? 40 : undefined,
    historyMs: faults.includes("damage") ? 1_500 + compressionMs : 0,
    stormMs: dice.pick([2_000, 3_000, 5_000]) + compressionMs,
    hasOutage: founders > 1 && faults.length > 0 && dice.oneIn(2),
    connects: dice.pick(["directly", "through a balancer", ...WAYS_TO_CONNECT] as const),
    covered: [
      ...pairsOf(),
      ...WAYS_TO_CONNECT.map((way) => `clients connect ${way}`),
      "refused deletion",
      "damaged frame",
      "repaired range",
      "replaced disk",
      "emptied topic",
      "log without entries",
      "read of a segment",
      "lookup by offset",
      "lookup by time",
      "retry in flight",
      "retention by size",
      "retention by time",
      "quiet topic emptied by time",
      "copy adopted",
      "slow reader",
      "kept object expired",
      ...ROLLBACKS_COVERED,
      ...COMPRESSION_COVERED,
      ...SMALL_DISKS_COVERED,
      ...UNDONE_DELETIONS_COVERED,
      ...REUSED_NAME_COVERED,
      ...TOTALS_COVERED,
      ...DEADLINES_COVERED,
    ],
  };
  // The slow readers come last, because they leave slow reads behind.
  if (!topics.some((topic) => topic.has("archive"))) {
    return { ...plan, workloads: [...plan.workloads, slowReaders] };
  }
  const keptMs = dice.pick([0, 2_000, 6_000]);
  const isDefault = dice.fork("default backup").oneIn(2);
  if (isDefault) for (const topic of topics) topic.useDefaultBackup();
  const ofArchive = [`remote.storage.default=${isDefault}`, `remote.backup.retention.ms=${keptMs}`];
  return {
    ...plan,
    settings: [...SETTINGS, ARCHIVE_SETTING, ...ofArchive],
    workloads: [
      ...plan.workloads,
      keptObjects(keptMs, faults.includes("failing archive")),
      slowReaders,
    ],
  };
}
