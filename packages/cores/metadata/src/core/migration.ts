import { BASE_LEVEL, type BrokerId, type FeatureLevels } from "@stratalog/base";
import { refuseBuild } from "./feature-level.ts";
import type { MetadataImage } from "./image.ts";
import type { MetadataRecord } from "./records.ts";

/**
 * The time of the migration is stored as the setting of a broker that cannot exist. Brokers of
 * 0.10.0 keep such a record without using it, and would refuse one of a new type.
 */
const NOTE = { owner: "broker", name: "migration" } as const;
const TIME_SETTING = "migrated.ms";

/** The record of when the cluster migrated to the base level. */
export function migrationRecord(migratedMs: number): MetadataRecord {
  return { type: "settings-changed", ...NOTE, settings: { [TIME_SETTING]: String(migratedMs) } };
}

/** When the cluster migrated to the base level; undefined if it never had to. */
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
    const step =
      image.featureLevel >= own.min
        ? "the cluster has migrated, so start the new release on it"
        : "stop all brokers and start the new release on each, or upgrade all to 0.10.0 first " +
          "and run `strata cluster upgrade finish`";
    return `broker ${brokerId} runs a release before 0.10.0, which cannot run beside the new one: ${step}`;
  }
  if (image.clusterId === undefined) return undefined;
  return refuseBuild(brokerId, build, Math.max(image.featureLevel, own.min));
}

/** How brokers of 0.10.0 refuse this build while their cluster is below the base level. */
const BELOW_BASE = new RegExp(`feature level (\\d), and broker \\d+ .* needs ${BASE_LEVEL}: `);

/** Corrects the advice in a peer's refusal of this broker: 0.10.0 asks for a release that it runs. */
export function explainRefusal(refusal: string): string {
  const level = BELOW_BASE.exec(refusal)?.[1];
  if (level === undefined) return refusal;
  return (
    `the brokers of 0.10.0 are at feature level ${level}, and this release needs ${BASE_LEVEL}: ` +
    "run `strata cluster upgrade finish` against one of them"
  );
}
