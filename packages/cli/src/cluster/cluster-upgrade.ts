import { machineClock } from "@stratalog/base";
import type { BrokerFeatureLevels, UpgradeAction, UpgradeDescription } from "@stratalog/client";
import { type FormatOptions, printOutput, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";

/** Runs `strata cluster upgrade`, with or without an action. */
export async function runUpgrade(
  action: UpgradeAction | undefined,
  options: FormatOptions & { readonly without?: readonly number[] },
  context: CliContext,
): Promise<void> {
  const { signal, output } = context;
  const upgrade = await useClient(options, (client) =>
    action === undefined
      ? client.admin().describeUpgrade({ signal })
      : client.admin().changeUpgrade(action, { signal, without: options.without ?? [] }),
  );
  if (options.output === "table") {
    for (const line of upgradeText(upgrade, machineClock.wallMs())) output.line(line);
  }
  await printOutput(context, options, {
    json: upgrade,
    headings: ["broker", "supports"],
    rows: upgrade.brokers.map(({ brokerId, featureLevels }) => [brokerId, rangeOf(featureLevels)]),
  });
}

function rangeOf(featureLevels: BrokerFeatureLevels["featureLevels"]): string {
  if (featureLevels === undefined) return "not heard yet";
  const { min, max } = featureLevels;
  return min === max ? `level ${min}` : `levels ${min} to ${max}`;
}

/**
 * Lines that name the cluster's feature level, which decides the formats on disk and on the wire,
 * and say what the next level waits for.
 */
export function upgradeText(upgrade: UpgradeDescription, nowMs: number): readonly string[] {
  const { featureLevel, brokers, isHeld, risesAtMs, silentVoters, obstacles } = upgrade;
  const highest = brokers.map(({ featureLevels }) => featureLevels?.max ?? 0);
  // One wait takes the cluster to the highest level that all brokers support.
  const next = Math.max(featureLevel + 1, Math.min(...highest));
  const unready = brokers.filter(({ featureLevels }) => !isReady(upgrade, featureLevels));
  const finish = "`strata cluster upgrade finish`";
  const level = `feature level ${featureLevel}`;
  const hold = isHeld
    ? [
        `level ${next} is held: \`strata cluster upgrade resume\` lets it begin ` +
          "automatically again",
      ]
    : [];
  if (unready.length === brokers.length) {
    return [`${level}, the highest that the brokers support`, ...hold];
  }
  if (unready.length > 0) {
    const names = unready.map(({ brokerId }) => brokerId).join(", ");
    return [`${level}; level ${next} waits for broker ${names} to run the new release`, ...hold];
  }
  if (obstacles.length > 0)
    return [`${level}; level ${next} does not begin automatically:`, ...obstacles, ...hold];
  if (isHeld)
    return [`${level}; every broker supports level ${next}: ${finish} begins it`, ...hold];
  if (risesAtMs === undefined) {
    const names = silentVoters.join(", ");
    return [
      `${level}; level ${next} waits until most controller voters have confirmed that every ` +
        `broker supports it: broker ${names} has not`,
      `${finish} begins it now`,
    ];
  }
  return [
    `${level}; level ${next} begins automatically in ${formatWait(risesAtMs - nowMs)}, at ` +
      new Date(risesAtMs).toISOString(),
    `until then you can roll back to the previous release; ${finish} begins it now`,
  ];
}

/** Whether a broker is known to support the next level. */
function isReady(
  { featureLevel }: UpgradeDescription,
  featureLevels: BrokerFeatureLevels["featureLevels"],
): boolean {
  return featureLevels !== undefined && featureLevels.max > featureLevel;
}

const MINUTE_MS = 60_000;

/** A wait in hours and minutes, rounded up. */
function formatWait(waitMs: number): string {
  const minutes = Math.max(0, Math.ceil(waitMs / MINUTE_MS));
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
