import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { canRun, repositoryRoot } from "../../kit/skips.ts";
import { alertRules } from "./alert-rules.ts";

const RULES = join(repositoryRoot, "cluster/alerts.yml");
const UNPACKED = join(repositoryRoot, "node_modules/.cache/promtool/usr/bin/promtool");
const PROMTOOL = existsSync(UNPACKED) ? UNPACKED : "promtool";
const hasPromtool = canRun({
  need: "promtool",
  isMet: spawnSync(PROMTOOL, ["--version"]).status === 0,
  name: "the alert rules in Prometheus",
  reason: "promtool is not installed; run `node scripts/install-promtool.mjs`",
});

/** An alert, a series, and its values in health and in trouble. "a+b" grows by b each minute. */
const TROUBLES = [
  ["BrokerAway", "up", 1, 0],
  ["UnderReplicated", "under_replicated_partitions", 0, 1],
  ["DamagedReplicas", "damaged_replicas", 0, 1],
  ["DamagedRanges", "damaged_ranges", 0, 1],
  ["ScrubOverdue", "scrub_overdue", 0, 1],
  ["KeptReplicas", "kept_replicas", 0, 1],
  ["ReplicasMissing", "replicas_missing", 0, 1],
  ["RepairBlocked", 'repairs state="blocked"', 0, 1],
  ["Disk", "disk_free_bytes", 200, 199],
  ["DiskFills", "disk_free_bytes", 200, "100000-10"],
  ["CompactionFails", "compaction_failing_logs", 0, 1],
  ["CompactionStalled", "compaction_stalled_logs", 0, 1],
  ["ErasureOverdue", "erasure_overdue_logs", 0, 1],
  ["SlowSyncs", "wal_sync_seconds_total", "0+1", "0+6"],
  ["LeadersMove", "raft_leader_changes_total", 5, "5+1"],
  ["NoLeader", "cluster_partitions_leaderless", 0, 1],
  ["StandsStill", "event_loop_delay_seconds", 0.1, 1],
  ["StalledClients", "client_calls_stalled_total", 5, "5+1"],
  ["LogLost", "log_lines_dropped_total", 5, "5+1"],
  ["ConnectionsRefused", "client_connections_refused_total", 5, "5+1"],
  ["LagGrows", "group_lag_records", 9_000, "0+200"],
  ["RecordsMissed", "group_missed_records", 0, 1],
  ["JobsWait", "queue_oldest_job_seconds", 600, 601],
  ["JobHangs", "queue_oldest_lock_seconds", 3_600, "0+60"],
  ["JobsDead", 'queue_job_events_total event="dead"', 5, "5+1"],
  ["QueueAtBound", "queue_at_bound", 0, 1],
  ["ScheduleFails", "queue_schedules_failing", 0, 1],
  ["TransactionOpen", "transactions_oldest_open_seconds", 300, 301],
  ["ManyAborts", "transactions_aborted_ranges_max", 500_000, 500_001],
  ["ArchiveFails", "archive_store_failing", 0, 1],
  ["ArchiveFails", "archive_troubled_partitions", 0, 1],
  ["ArchiveBehind", "archive_overdue_partitions", 0, 1],
  ["LogInsFail", 'access_events_total event="log-in-failed"', "0+1", "0+60"],
  ["AccessOutdated", "access_age_seconds", 5, 61],
  ["PeerPortWeak", "access_peer_port_weak", 0, 1],
  ["TokenExpires", 'access_tokens_expiring lifetime="long"', 0, 1],
  ["CertificateExpires", 'certificate_expiring file="tls.crt"', 0, 1],
  ["RenewalRefused", 'certificate_renewal_refused file="tls.crt"', 0, 1],
] as const;

const HEALTHY = {
  ...Object.fromEntries(TROUBLES.map(([, series, healthy]) => [series, healthy])),
  disk_reserve_bytes: 100,
  wal_syncs_total: "0+100",
  process_start_time_seconds: 0,
  access_users: 1,
};

/** A test for promtool: after 70 minutes with these series, exactly these alerts fire, once each. */
function scenario(changes: Record<string, number | string>, ...alerts: string[]) {
  const inputs = Object.entries({ ...HEALTHY, ...changes }).map(([series, value]) => {
    const [name, label = ""] = series.split(" ");
    const metric = name === "up" ? name : `stratalog_${name}`;
    return { series: `${metric}{job="stratalog",instance="a",${label}}`, values: `${value}x70` };
  });
  const query = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: "70m",
    exp_samples: alerts.map((name) => ({ labels: `{alertname="Stratalog${name}"}`, value: 1 })),
  };
  return { interval: "1m", input_series: inputs, promql_expr_test: [query] };
}

it("every alert has a scenario", async () => {
  const names = (await alertRules()).map(({ alert }) => alert);
  expect(new Set(TROUBLES.map(([name]) => `Stratalog${name}`))).toEqual(new Set(names));
});

it.skipIf(!hasPromtool)("Prometheus raises each alert for its own trouble only", () => {
  const tests = [
    scenario({}),
    ...TROUBLES.map(([name, series, , troubled]) => scenario({ [series]: troubled }, name)),
    scenario({ disk_free_bytes: "100000-9" }),
    scenario({ 'access_tokens_expiring lifetime="brief"': 1 }),
    scenario({ queue_oldest_job_seconds: 601, 'queue_throttled reason="rate"': 1 }),
    scenario({ 'queue_job_events_total event="dead"': "_x65 1" }, "JobsDead"),
  ];
  const folder = mkdtempSync(join(tmpdir(), "stratalog-alerts-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "tests.json");
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
  for (const args of [
    ["check", "rules", RULES],
    ["test", "rules", file],
  ]) {
    const { status, stdout, stderr } = spawnSync(PROMTOOL, args, { encoding: "utf8" });
    expect({ status, problems: status === 0 ? "" : stdout + stderr }).toEqual({
      status: 0,
      problems: "",
    });
  }
});
