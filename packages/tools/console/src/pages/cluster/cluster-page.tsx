import { formatBytes } from "@stratalog/base";
import { momentText } from "../../browser/calendar.ts";
import { useLoaded } from "../../browser/loading.ts";
import { parameter } from "../../browser/route.ts";
import { visible } from "../../core/byte-text.ts";
import {
  type ClusterEvent,
  type ClusterOverview,
  isFullyReplicated,
  keptBy,
} from "../../core/cluster-overview.ts";
import { countText, plural, totalOf } from "../../core/count-text.ts";
import { type ClusterWatch, untilOverviewDue, watchCluster } from "../../data/cluster.ts";
import { may } from "../../data/session.ts";
import { PageHead, Stat, TrendLine } from "../../components/layout.tsx";
import { Badge, Callout, LoadNote } from "../../components/notes.tsx";
import { NeedsAttention } from "../needs-attention.tsx";
import { ClusterMap } from "./cluster-map.tsx";
import { PartitionPanel } from "./partition-panel.tsx";
import { ScrubSection } from "./scrub-section.tsx";

const WATCH_MS = 1_000;

export function ClusterPage() {
  const loaded = useLoaded(watchCluster, [], WATCH_MS, untilOverviewDue);
  const watch = loaded.data;
  const chosen = watch?.overview.partitions.get(parameter("partition"));
  return (
    <>
      <PageHead
        title="Cluster"
        status={
          <div class="bar" role="status">
            {watch && !loaded.error && <Health overview={watch.overview} />}
          </div>
        }
      />
      <LoadNote of={loaded} />
      {watch && (
        <>
          {watch.overview.dangers.map((text) => (
            <BrokerWarning key={text} tone="bad" text={text} />
          ))}
          {watch.overview.warnings.map((text) => (
            <BrokerWarning key={text} tone="warn" text={text} />
          ))}
          {watch.refusal && (
            <Callout tone="warn">
              A running broker is shown as down because it did not report its state: {watch.refusal}
              .
            </Callout>
          )}
          {!may("describeTopic", "*") && (
            <Callout tone="plain">
              The map and its figures cover only the topics that you have permission to see.
            </Callout>
          )}
          <NeedsAttention />
          <Totals watch={watch} />
          <div class="cluster">
            <ClusterMap overview={watch.overview} before={watch.before} />
            <div class="stack">
              {chosen && <PartitionPanel partition={chosen} />}
              <Activity events={watch.events} />
            </div>
          </div>
          <ScrubSection brokerIds={watch.overview.brokers.map(({ brokerId }) => brokerId)} />
        </>
      )}
    </>
  );
}

/** Brokers put commands between backticks. */
function BrokerWarning({ tone, text }: { tone: "bad" | "warn"; text: string }) {
  const parts = visible(text).split("`");
  return (
    <Callout tone={tone}>
      <p>
        <b>{tone === "bad" ? "Danger:" : "Warning:"}</b>{" "}
        {parts.map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}.
      </p>
    </Callout>
  );
}

function troublesOf(overview: ClusterOverview) {
  const partitions = [...overview.partitions.values()];
  return [
    ["bad", overview.brokers.filter(({ isUp }) => !isUp).length, "broker", "down"],
    [
      "bad",
      partitions.filter(({ leaderState }) => !leaderState).length,
      "partition",
      "without a leader",
    ],
    ["bad", totalOf(overview.brokers, (broker) => broker.damagedCount), "replica", "damaged"],
    ["bad", overview.dangers.length, "danger", "to data"],
    ["bad", overview.brokers.filter(({ isDiskFull }) => isDiskFull).length, "disk", "full"],
    [
      "bad",
      overview.brokers.filter((each) => each.isStoreFailing).length,
      "broker",
      "failing to archive",
    ],
    [
      "bad",
      partitions.filter(({ leaderState }) => leaderState?.archive?.trouble !== undefined).length,
      "archive",
      "in trouble",
    ],
    [
      "warn",
      partitions.filter(({ leaderState }) => leaderState?.archive?.overdue).length,
      "archive",
      "overdue",
    ],
    [
      "warn",
      totalOf(overview.brokers, (each) => each.failingCompactionCount),
      "log",
      "failing to compact",
    ],
    [
      "warn",
      totalOf(overview.brokers, (each) => each.laggingInternalCount),
      "internal log",
      "out of sync",
    ],
    [
      "warn",
      partitions.filter((each) => each.leaderState && !isFullyReplicated(each)).length,
      "partition",
      "under-replicated",
    ],
    ["warn", overview.warnings.length, "warning", "from brokers"],
  ] as const;
}

function Health({ overview }: { overview: ClusterOverview }) {
  const badges = troublesOf(overview)
    .filter(([, count]) => count > 0)
    .map(([tone, count, noun, state]) => (
      <Badge key={state} tone={tone}>
        {plural(count, noun)} {state}
      </Badge>
    ));
  if (overview.controllerId === undefined)
    badges.push(
      <Badge key="controller" tone="bad">
        No controller
      </Badge>,
    );
  if (badges.length > 0) return <>{badges}</>;
  return (
    <Badge tone="good">
      {may("describeTopic", "*") ? "Healthy" : "Healthy as far as you may see"}
    </Badge>
  );
}

function Totals({ watch: { overview, rate } }: { watch: ClusterWatch }) {
  const partitions = [...overview.partitions.values()];
  const latest = rate.at(-1);
  const kept = keptBy(partitions);
  return (
    <dl class="card stats">
      <Stat label="Brokers up">
        {overview.brokers.filter(({ isUp }) => isUp).length}{" "}
        <small>of {overview.brokers.length}</small>
      </Stat>
      <Stat label="Topics">
        {countText(overview.topics.length)}{" "}
        <small>with {plural(partitions.length, "partition")}</small>
      </Stat>
      <Stat label="Records kept">
        {kept ? kept.countPrefix + countText(kept.recordCount) : "–"}{" "}
        <small>{kept ? `in ${formatBytes(kept.sizeBytes)}` : "unknown without all leaders"}</small>
      </Stat>
      <Stat label="Records per second">
        {latest && kept ? countText(latest.value) : "–"}
        {kept && <TrendLine trend={rate.slice(-60)} />}
      </Stat>
    </dl>
  );
}

function Activity({ events }: { events: readonly ClusterEvent[] }) {
  return (
    <section class="card padded stack" aria-label="Activity">
      <h2>Activity</h2>
      {events.length === 0 ? (
        <p class="muted">
          Nothing has changed since this page opened. Elections, and brokers that come or go, appear
          here.
        </p>
      ) : (
        <ol class="events" tabIndex={0}>
          {events.map(({ atMs, tone, text }) => (
            <li key={`${atMs} ${text}`} data-tone={tone}>
              <span class="grow">{text}</span>
              <small>{momentText(atMs).slice(11, 19)}</small>
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}
