import type { QueueDescription } from "@stratalog/protocol";
import { momentText } from "../../browser/calendar.ts";
import { useLoaded } from "../../browser/loading.ts";
import { parameter, setParameters } from "../../browser/route.ts";
import { countText } from "../../core/count-text.ts";
import { type ActivitySeries, jobRateText } from "../../core/queue-activity.ts";
import { type ActivityOverview, loadActivities } from "../../data/activity.ts";
import { Segments } from "../../components/controls.tsx";
import { TrendLine } from "../../components/layout.tsx";
import { Callout, LoadNote, type Tone } from "../../components/notes.tsx";
import { QUEUE_POLL_MS } from "./queue-details.tsx";

const STEP_COUNT = 120;
const RANGES = [
  { label: "10 minutes", stepMs: 5_000 },
  { label: "2 hours", stepMs: 60_000 },
  { label: "24 hours", stepMs: 720_000 },
] as const;
const CHARTS = [
  { outcome: "done", title: "Jobs done", tone: "good" },
  { outcome: "failed", title: "Failed attempts", tone: "warn" },
  { outcome: "dead", title: "Jobs that died", tone: "bad" },
] as const;

/** Throughput and failures over time. */
export function ActivityTab({ queue }: { queue: QueueDescription }) {
  const { label, stepMs } = RANGES.find((each) => each.label === parameter("last")) ?? RANGES[0];
  const span = { stepMs, stepCount: STEP_COUNT };
  const loaded = useLoaded(() => loadActivities([queue], span), [stepMs], QUEUE_POLL_MS);
  const overview = loaded.data?.[0];
  const { sums, latest, missing = [] } = overview ?? {};
  return (
    <>
      <div class="bar apart">
        <Segments
          label="Time range"
          choices={RANGES.map((each) => each.label)}
          value={label}
          onChange={(last) => setParameters({ last })}
        />
        {latest && (
          <small>
            Broker {latest.broker} has counted since {minuteText(latest.sinceMs)}. Jobs may be
            missing in the hatched time before that.
          </small>
        )}
      </div>
      <LoadNote of={loaded} />
      {missing.map((broker) => (
        <Callout key={broker} tone="warn">
          The charts leave out the jobs of broker {broker}: it does not respond.
        </Callout>
      ))}
      {overview && sums && (
        <div class="activity">
          {CHARTS.map(({ outcome, ...chart }) => (
            <ActivityChart key={outcome} {...chart} series={sums[outcome]} overview={overview} />
          ))}
        </div>
      )}
    </>
  );
}

function ActivityChart(props: {
  title: string;
  tone: Tone;
  series: ActivitySeries;
  overview: ActivityOverview;
}) {
  const { title, tone, series, overview } = props;
  const { trend, total } = series;
  const top = Math.max(...trend.map(({ value }) => value)) || 1;
  const startMs = trend[0]?.atMs ?? 0;
  const { atMs: endMs = 0, value: current = 0 } = trend.at(-1) ?? {};
  const unknownShare = Math.max(0, (overview.latest?.sinceMs ?? 0) - startMs) / (endMs - startMs);
  return (
    <section class="card padded stack" aria-label={title} data-tone={tone}>
      <div class="bar apart">
        <h2>{title}</h2>
        <p>
          <b>
            {overview.missing.length > 0 && "≥ "}
            {countText(total)}
          </b>{" "}
          <small>in this range, latest rate {jobRateText(current)}/s</small>
        </p>
      </div>
      <div class="chart">
        <small class="scale">
          <span>{jobRateText(top)}/s</span>
          <span>0</span>
        </small>
        <div class="plot">
          <TrendLine trend={trend} top={top} />
          <span class="unknown" style={{ width: `${100 * unknownShare}%` }} />
        </div>
        <small class="bar apart">
          <span>{minuteText(startMs)}</span>
          <span>{minuteText((startMs + endMs) / 2)}</span>
          <span>now</span>
        </small>
      </div>
    </section>
  );
}

function minuteText(timeMs: number): string {
  return momentText(timeMs).slice(11, 16);
}
