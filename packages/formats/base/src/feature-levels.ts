/**
 * The range of feature levels that a build supports. The cluster has one level, which determines
 * what may be stored and sent.
 */
export interface FeatureLevels {
  readonly min: number;
  readonly max: number;
}

/**
 * The lowest level at which a cluster serves clients, that of release 0.11.0. Running code assumes
 * it. A cluster whose data is older migrates to it at its start.
 */
export const BASE_LEVEL = 11;

/** The levels of a build that reports none. The migration refuses such a broker. */
export const FIRST_FEATURE_LEVELS: FeatureLevels = { min: 1, max: 1 };
