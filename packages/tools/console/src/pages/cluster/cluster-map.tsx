import { formatBytes } from "@stratalog/base";
import { linkTo, linkWith, parameter } from "../../browser/route.ts";
import {
  type ClusterOverview,
  isFullyReplicated,
  keptBy,
  type PartitionOverview,
  partitionLabel,
  type ReplicaRole,
  type TopicOverview,
} from "../../core/cluster-overview.ts";
import { countText, plural } from "../../core/count-text.ts";
import { roster } from "../../data/cluster.ts";
import { isSearched, NameSearch } from "../../components/controls.tsx";
import { paged } from "../../components/data-table.tsx";
import { Meter } from "../../components/layout.tsx";
import { Badge } from "../../components/notes.tsx";
import { FirstTopic } from "../topics/first-topic.tsx";

const PAGE_TOPICS = 12;
const PARTITIONS_SHOWN = 48;
const DISK_ALARM_SHARE = 0.9;

export const ROLE_NAMES: Readonly<Record<ReplicaRole, string>> = {
  leader: "Leader",
  follower: "Follower",
  behind: "Behind",
  electing: "No leader",
  away: "Down",
};

interface Overviews {
  overview: ClusterOverview;
  before: ClusterOverview;
}

/** Where not everything fits, what is in trouble comes first. */
function troubledFirst<T>(
  items: readonly T[],
  roomCount: number,
  isFine: (item: T) => boolean,
): readonly T[] {
  if (items.length <= roomCount) return items;
  return [...items.filter((item) => !isFine(item)), ...items.filter(isFine)];
}

/** Brokers as columns, topics as rows, and a numbered cell for each replica. */
export function ClusterMap({ overview, before }: Overviews) {
  const found = overview.topics.filter(({ name }) => isSearched(name));
  const { rows, pager } = paged(
    troubledFirst(found, PAGE_TOPICS, ({ partitions }) => partitions.every(isFullyReplicated)),
    PAGE_TOPICS,
  );
  return (
    <div class="stack">
      {(overview.topics.length > PAGE_TOPICS || parameter("q") !== "") && (
        <div class="bar">
          <NameSearch label="Find a topic" />
          {pager}
        </div>
      )}
      <div class="card scroller">
        <div class="bar map-head">
          <h2 class="grow">Partitions by broker</h2>
          <ul class="legend bar">
            {Object.entries(ROLE_NAMES).map(([role, name]) => (
              <li key={role}>
                <span class="replica" data-role={role} />
                {name}
              </li>
            ))}
          </ul>
        </div>
        <table
          class="map"
          aria-label="Partitions by broker"
          style={{ "--brokers": overview.brokers.length }}
        >
          <thead>
            <tr>
              {overview.brokers.map((broker) => (
                <BrokerHead
                  key={broker.brokerId}
                  broker={broker}
                  isController={broker.brokerId === overview.controllerId}
                />
              ))}
            </tr>
          </thead>
          {rows.map((topic) => (
            <TopicRows key={topic.name} topic={topic} overview={overview} before={before} />
          ))}
        </table>
        {overview.topics.length === 0 && <FirstTopic />}
      </div>
    </div>
  );
}

function BrokerHead({
  broker,
  isController,
}: {
  broker: ClusterOverview["brokers"][number];
  isController: boolean;
}) {
  const { brokerId, isUp, leaderCount } = broker;
  const registered = roster.value?.cluster.brokers.find((each) => each.brokerId === brokerId);
  const disk = roster.value?.details.get(brokerId);
  const share = disk === undefined ? 0 : 1 - disk.diskFreeBytes / disk.diskTotalBytes;
  return (
    <th scope="col" class={isUp ? "" : "down"}>
      <div class="broker">
        <div class="bar">
          <b class="dotted" data-tone={isUp ? "good" : "bad"}>
            Broker {brokerId}
          </b>
          {isUp ? isController && <Badge>Controller</Badge> : <Badge tone="bad">Down</Badge>}
          {registered?.leaving && <Badge tone="warn">Leaving</Badge>}
          {registered?.full && <Badge tone="bad">Full</Badge>}
          {registered?.drainedUntilMs !== undefined && <Badge tone="warn">Drained</Badge>}
        </div>
        <small class="bar apart">
          <span class="extra">
            {registered && `${registered.host}:${registered.port} ${registered.rack}`}
          </span>
          <span>Leads {countText(leaderCount)}</span>
        </small>
        <small class="bar apart">
          <span class="extra">Disk</span>
          <span>{disk && `${formatBytes(disk.diskFreeBytes)} free`}</span>
        </small>
        <Meter share={share} isAlarming={share > DISK_ALARM_SHARE} />
      </div>
    </th>
  );
}

function TopicRows({
  topic: { name, partitions },
  overview,
  before,
}: Overviews & { topic: TopicOverview }) {
  const kept = keptBy(partitions);
  const shown = troubledFirst(partitions, PARTITIONS_SHOWN, isFullyReplicated).slice(
    0,
    PARTITIONS_SHOWN,
  );
  return (
    <tbody>
      <tr>
        <th scope="rowgroup" colSpan={overview.brokers.length}>
          <div class="bar">
            <a href={linkTo(["topics", name])}>{name}</a>
            <small class="grow">
              {kept && kept.countPrefix + plural(kept.recordCount, "record")}
            </small>
            {shown.length < partitions.length && (
              <a href={linkTo(["topics", name, "partitions"])}>
                All {plural(partitions.length, "partition")}
              </a>
            )}
          </div>
        </th>
      </tr>
      <tr>
        {overview.brokers.map(({ brokerId }) => (
          <td key={brokerId}>
            <div class="replicas">
              {shown.map((each) => (
                <ReplicaCell
                  key={each.partition}
                  partition={each}
                  brokerId={brokerId}
                  before={before}
                />
              ))}
            </div>
          </td>
        ))}
      </tr>
    </tbody>
  );
}

function ReplicaCell({
  partition,
  brokerId,
  before,
}: {
  partition: PartitionOverview;
  brokerId: number;
  before: ClusterOverview;
}) {
  const role = partition.replicas.find((each) => each.brokerId === brokerId)?.role;
  if (role === undefined) return null;
  const label = partitionLabel(partition);
  const isElected =
    role === "leader" && before.partitions.get(label)?.leaderState?.brokerId !== brokerId;
  const name = `${partition.topic} partition ${partition.partition} on broker ${brokerId}: ${ROLE_NAMES[role]}`;
  return (
    <a
      class={isElected ? "replica elected" : "replica"}
      data-role={role}
      href={linkWith({ partition: label })}
      title={name}
      aria-label={name}
      aria-current={parameter("partition") === label}
      tabIndex={role === "follower" ? -1 : 0}
    >
      {partition.partition}
    </a>
  );
}
