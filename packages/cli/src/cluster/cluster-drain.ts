import { machineTimers, sleep } from "@stratalog/base";
import type { Admin, DrainDescription } from "@stratalog/client";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";

const POLL_MS = 500;
/**
 * A partition is stuck when no other broker can lead it. That may pass, so the command gives up
 * only after this many polls in a row found nothing but stuck partitions.
 */
const STUCK_POLLS = 10;

/** Options of `strata cluster drain`. */
export interface DrainOptions extends FormatOptions {
  /** Milliseconds. */
  readonly for: number;
  readonly end?: boolean;
}

/** Runs `strata cluster drain`. Resolves to its exit code. */
export async function runDrain(
  brokerId: number,
  options: DrainOptions,
  context: CliContext,
): Promise<number> {
  const { output } = context;
  const drain = await useClient(options, async (client) => {
    const admin = client.admin();
    if (options.end === true) return admin.endDrain(brokerId, { signal: context.signal });
    return watch(
      admin,
      await admin.startDrain(brokerId, options.for, { signal: context.signal }),
      context,
    );
  });
  if (options.output === "json") output.line(JSON.stringify(drain, undefined, 2));
  else for (const line of drainText(drain)) output.line(line);
  if (context.signal.aborted) return EXIT.interrupted;
  return options.end === true || drain.leaderCount === 0 ? EXIT.ok : EXIT.unhealthy;
}

/** Waits until the broker leads nothing, or only what no other broker can lead. */
async function watch(
  admin: Admin,
  first: DrainDescription,
  { output, signal }: CliContext,
): Promise<DrainDescription> {
  let drain = first;
  let stuckPolls = 0;
  while (drain.leaderCount > 0 && drain.untilMs !== undefined && stuckPolls < STUCK_POLLS) {
    output.progress(`broker ${drain.brokerId} still leads ${partitions(drain.leaderCount)}`);
    await sleep(machineTimers, POLL_MS);
    if (signal.aborted) return drain;
    drain = await admin.describeDrain(drain.brokerId, { signal });
    stuckPolls = drain.stuckCount === drain.leaderCount ? stuckPolls + 1 : 0;
  }
  return drain;
}

/** The state of a drain, in lines. */
export function drainText(drain: DrainDescription): readonly string[] {
  const { brokerId, untilMs, leaderCount, stuckCount, stuck } = drain;
  if (untilMs === undefined) {
    return [`broker ${brokerId} is not drained; leadership returns to it automatically`];
  }
  const until = `broker ${brokerId} is drained until ${new Date(untilMs).toISOString()}`;
  if (leaderCount === 0) return [`${until}: it leads nothing`];
  const rest = stuckCount > stuck.length ? ` and ${stuckCount - stuck.length} more` : "";
  const why = "no other in-sync replica is on a broker that can lead";
  return [
    `${until}, and still leads ${partitions(leaderCount)}`,
    ...(stuckCount === 0 ? [] : [`${why}: ${stuck.join(", ")}${rest}`]),
  ];
}

function partitions(count: number): string {
  return formatCounted(count, "partition");
}
