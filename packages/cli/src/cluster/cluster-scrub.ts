import { CodedError, machineTime, sleep, type Time } from "@stratalog/base";
import type { Admin, BrokerScrub, ScrubDescription } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { progressText, scrubText } from "./scrub-text.ts";

const POLL_MS = 500;
/** A broker continues its pass after a restart, so a short silence does not end the wait. */
const SILENCE_MS_MAX = 120_000;

/** Options of `strata cluster scrub`. */
export interface ClusterScrubOptions extends FormatOptions {
  readonly now?: boolean;
  readonly wait?: boolean;
}

/** Runs `strata cluster scrub`. Resolves to its exit code. */
export async function runScrub(
  ids: readonly number[],
  options: ClusterScrubOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const call = { signal, ...(ids.length > 0 && { brokers: ids }) };
  const { view, isComplete } = await useClient(options, async (client) => {
    const admin = client.admin();
    if (options.wait === true)
      return await awaitPasses(admin, await admin.startScrub(call), context);
    const asked = options.now === true ? admin.startScrub(call) : admin.describeScrub(call);
    return { view: await asked, isComplete: true };
  });
  output.line(options.output === "json" ? JSON.stringify(view, undefined, 2) : scrubText(view));
  if (signal.aborted) return EXIT.interrupted;
  const isDamaged = view.brokers.some(({ damagedCount }) => damagedCount > 0);
  return isComplete && !isDamaged && view.silentBrokers.length === 0 ? EXIT.ok : EXIT.unhealthy;
}

/**
 * Follows the passes of `started`, and resolves to their ends with only their own repairs.
 * `isComplete` says that each of them has verified all replicas.
 */
export async function awaitPasses(
  admin: Pick<Admin, "describeScrub">,
  started: ScrubDescription,
  { output, signal }: Pick<CliContext, "output" | "signal">,
  { clock, timers }: Time = machineTime,
): Promise<{ readonly view: ScrubDescription; readonly isComplete: boolean }> {
  const silentBrokers = [...started.silentBrokers];
  const followed = started.brokers.map((first) => ({
    first,
    now: first,
    atMs: clock.monotonicMs(),
  }));
  for (const { brokerId, runningPass } of started.brokers) {
    if ((runningPass?.verifiedBytes ?? 0) === 0) continue;
    output.note(`broker ${brokerId} continues the pass that it had already begun`);
  }
  const isLost = ({ first }: Followed): boolean =>
    silentBrokers.some(({ brokerId }) => brokerId === first.brokerId);
  const isOpen = (each: Followed): boolean =>
    !isLost(each) && !hasEnded(each) && each.now.runningPass !== undefined;
  while (followed.some(isOpen) && !signal.aborted) {
    output.progress(progressText(followed.map(({ now }) => now)));
    await sleep(timers, POLL_MS);
    const answer = await poll(admin, signal);
    for (const each of followed.filter((one) => !isLost(one))) {
      const { brokerId } = each.first;
      const now = answer.brokers.find((broker) => broker.brokerId === brokerId);
      if (now !== undefined) Object.assign(each, { now, atMs: clock.monotonicMs() });
      else if (isOpen(each) && clock.monotonicMs() - each.atMs > SILENCE_MS_MAX) {
        silentBrokers.push({ brokerId, reason: "it stopped answering during its pass" });
      }
    }
  }
  const heard = followed.filter((each) => !isLost(each));
  for (const { now } of heard.filter((each) => !isOpen(each) && !hasEnded(each))) {
    output.note(`broker ${now.brokerId} has restarted without continuing its pass`);
  }
  return {
    view: { brokers: heard.map(withOwnRepairs), silentBrokers },
    isComplete: heard.every((each) => hasEnded(each) && !each.now.lastPass?.unverifiedReplicaCount),
  };
}

interface Followed {
  readonly first: BrokerScrub;
  readonly now: BrokerScrub;
}

function hasEnded({ first, now }: Followed): boolean {
  return now.passCount > first.passCount;
}

function withOwnRepairs({ first, now }: Followed): BrokerScrub {
  const sinceMs = first.runningPass?.startedAtMs ?? 0;
  return { ...now, repaired: now.repaired.filter(({ atMs }) => atMs >= sinceMs) };
}

/** A failure that may pass counts as the silence of all brokers. */
async function poll(admin: Pick<Admin, "describeScrub">, signal: AbortSignal) {
  try {
    return await admin.describeScrub({ signal });
  } catch (error) {
    if (!signal.aborted && !CodedError.from(error).retriable) throw error;
    return { brokers: [] };
  }
}
