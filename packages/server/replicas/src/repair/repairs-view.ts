import type { BrokerId, GroupNumber } from "@stratalog/base";
import {
  allGroups,
  brokersOf,
  hasMajority,
  hasReplica,
  joiningReplicas,
  type MetadataImage,
  type PlacedGroup,
  placedReplicas,
  type RepairPlan,
  Tally,
  targetReplicas,
} from "@stratalog/metadata";
import type { BrokerHealthView, RepairsView, RepairView } from "@stratalog/services";
import type { BrokerReport } from "./broker-report.ts";
import type { HealthWatch } from "./health-watch.ts";

const LISTED_MAX = 1_000;
const STATES = ["moving", "blocked", "waiting"] as const;

/** What the controller knows after it has collected the brokers' reports and planned repairs. */
export interface RepairInfo {
  readonly image: MetadataImage;
  readonly health: HealthWatch;
  readonly reports: ReadonlyMap<BrokerId, BrokerReport>;
  /** Planned changes that cannot begin yet. */
  readonly pending: RepairPlan["pending"];
  /** For how long a group has been changing or in need of a change. */
  ageMsOf(group: GroupNumber): number;
}

/** The repairs as operators see them, one line for each group. */
export function repairsView(info: RepairInfo): RepairsView {
  const groups = allGroups(info.image);
  const moving = new Map(
    groups.flatMap((placed) => {
      const view = movingView(info, placed);
      return view === undefined ? [] : [[placed.group, view] as const];
    }),
  );
  const pending = info.pending
    .filter(({ placed }) => !moving.has(placed.group))
    .map(({ placed: { name, group }, ...change }) => {
      // A repair without a receiving broker yet will still need one copy. A new preferred leader
      // ("balance") or a lower replication factor ("factor") needs none.
      const totalBytes = info.health.sizeBytesOf(group) * Math.max(1, change.to.length);
      const copiesNothing =
        change.to.length === 0 && (change.reason === "balance" || change.reason === "factor");
      return {
        ...change,
        name,
        copiedBytes: 0,
        totalBytes: copiesNothing ? 0 : totalBytes,
        ageMs: info.ageMsOf(group),
      };
    });
  const all: readonly RepairView[] = [...moving.values(), ...pending];
  const inState = (state: RepairView["state"]): readonly RepairView[] =>
    all.filter((repair) => repair.state === state);
  return {
    repairs: STATES.flatMap(inState).slice(0, LISTED_MAX),
    counts: {
      moving: inState("moving").length,
      blocked: inState("blocked").length,
      waiting: inState("waiting").length,
    },
    bytesLeft: all.reduce((sum, { totalBytes, copiedBytes }) => sum + totalBytes - copiedBytes, 0),
    brokers: brokerViews(info, groups, [...moving.values()]),
  };
}

/** How many healthy replicas the groups lack in total. One that is still joining is lacking. */
export function missingReplicaCount({ image, health }: RepairInfo): number {
  let missing = 0;
  for (const { group, topic, set } of allGroups(image)) {
    const good = set.replicas.filter((replica) => health.troubleOf(group, replica) === undefined);
    missing += Math.max(0, (topic?.replicationFactor ?? targetReplicas(set).length) - good.length);
  }
  return missing;
}

/** The group's change that is under way; undefined when there is none. */
function movingView(info: RepairInfo, placed: PlacedGroup): RepairView | undefined {
  const { group, name, set } = placed;
  if (set.wanted === undefined) return undefined;
  const { reason, replicas } = set.wanted;
  const to = brokersOf(joiningReplicas(set));
  const totalBytes = info.health.sizeBytesOf(group) * to.length;
  return {
    name,
    reason,
    from: brokersOf(set.replicas.filter((replica) => !hasReplica(replicas, replica))),
    to,
    copiedBytes: Math.min(totalBytes, info.health.copiedBytesOf(group)),
    totalBytes,
    ageMs: info.ageMsOf(group),
    ...progressOf(info, placed),
  };
}

/** The state of a change: from its new replicas while they copy or fail, else from its leader. */
function progressOf(
  { health, reports }: RepairInfo,
  { group, set }: PlacedGroup,
): Pick<RepairView, "state" | "detail"> {
  for (const replica of joiningReplicas(set)) {
    const { brokerId } = replica;
    const copy = reports.get(brokerId)?.copies.find((each) => each.group === group);
    if (copy?.failure !== undefined) {
      return { state: "blocked", detail: `broker ${brokerId} cannot copy: ${copy.failure}` };
    }
    const delay = health.troubleOf(group, replica)?.delay;
    if (delay !== undefined) return { state: "waiting", detail: delay };
    if (copy?.isOpen === false) return { state: "moving", detail: "copying" };
  }
  const step = [...reports.values()]
    .flatMap(({ steps }) => steps)
    .find((each) => each.group === group);
  if (step !== undefined) return { state: "moving", detail: step.text };
  const canElect = [set.replicas, targetReplicas(set)].every((voters) =>
    hasMajority(health, group, voters),
  );
  if (canElect) return { state: "moving", detail: "starting" };
  return {
    state: "blocked",
    detail: "the group has no leader: too many of its replicas are unavailable",
  };
}

function brokerViews(
  { image, health }: RepairInfo,
  groups: readonly PlacedGroup[],
  moving: readonly RepairView[],
): readonly BrokerHealthView[] {
  const [counts, bytes] = [new Tally(), new Tally()];
  for (const { group, set } of groups) {
    const brokers = [...new Set(brokersOf(placedReplicas(set)))];
    counts.add(brokers, 1);
    bytes.add(brokers, health.sizeBytesOf(group));
  }
  return [...image.brokers.keys()]
    .toSorted((a, b) => a - b)
    .map((brokerId) => {
      const { state } = health.brokerOf(brokerId);
      const lostInMs = Math.ceil(health.lostInMs(brokerId));
      const use = health.disks.useOf(brokerId);
      return {
        brokerId,
        state: state === "away" || state === "lost" ? state : "up",
        ...(state === "away" && Number.isFinite(lostInMs) && { lostInMs }),
        replicaCount: counts.of(brokerId),
        replicaBytes: bytes.of(brokerId),
        ...(use !== undefined && { diskUsePercent: Math.round(100 * use) }),
        movingCount: moving.filter(({ from, to }) => [...from, ...to].includes(brokerId)).length,
      };
    });
}
