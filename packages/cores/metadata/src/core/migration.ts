import { BASE_LEVEL, type BrokerId, type FeatureLevels } from "@stratalog/base";
import { refuseBuild } from "./feature-level.ts";
import type { MetadataImage } from "./image.ts";
import type { MetadataRecord } from "./records.ts";

/** The time of the migration is stored as the setting of a broker that cannot exist. */
const NOTE = { owner: "broker", name: "migration" } as const;
const TIME_SETTING = "migrated.ms";

/** The record of when the cluster migrated from below `STORED_LEVEL.fullRetention`. */
export function migrationRecord(migratedMs: number): MetadataRecord {
  return { type: "settings-changed", ...NOTE, settings: { [TIME_SETTING]: String(migratedMs) } };
}

/** When the cluster migrated from below `STORED_LEVEL.fullRetention`; undefined if it never did. */
export function migratedMsOf(image: MetadataImage): number | undefined {
  const text = image.settings[NOTE.owner].get(NOTE.name)?.[TIME_SETTING];
  return text === undefined ? undefined : Number(text);
}

/**
 * Why a peer's build cannot run beside `own`; undefined when it can. A cluster below `own.min`
 * counts as migrated already: a peer that cannot follow the migration must not vote on it.
 */
export function refusePeer(
  peer: { readonly brokerId: BrokerId; readonly build: FeatureLevels },
  own: FeatureLevels,
  image: MetadataImage,
): string | undefined {
  const { brokerId, build } = peer;
  if (build.max < own.min && build.max < BASE_LEVEL) {
    return `broker ${brokerId} runs a release before 0.11.0, which cannot run beside the new one: ${stepFor(image)}`;
  }
  if (image.clusterId === undefined) return undefined;
  return refuseBuild(brokerId, build, Math.max(image.featureLevel, own.min));
}

/** How brokers of earlier releases refuse this build while their metadata is below the base level. */
const BELOW_BASE = new RegExp(`feature level (\\d+), and broker \\d+ .* needs ${BASE_LEVEL}: `);

/**
 * Corrects the advice in a peer's refusal of this broker. The peer may ask for the release that it
 * already runs, and does not know whether the other brokers have migrated without it.
 */
export function explainRefusal(refusal: string, image: MetadataImage): string {
  const level = BELOW_BASE.exec(refusal)?.[1];
  if (level === undefined) return refusal;
  return `another broker is at feature level ${level}, and this release needs ${BASE_LEVEL}: ${stepFor(image)}`;
}

/** What an operator does about brokers that are below the base level. */
function stepFor({ featureLevel }: MetadataImage): string {
  return featureLevel >= BASE_LEVEL
    ? "the cluster has migrated, so start the new release on every broker"
    : "stop all brokers and start the new release on each, or run 0.11.0 on all of them and " +
        "`strata cluster upgrade finish` first";
}
