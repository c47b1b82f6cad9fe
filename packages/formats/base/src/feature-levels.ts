/**
 * The range of feature levels that a build supports. The cluster has one level, which determines
 * what may be stored and sent.
 */
export interface FeatureLevels {
  readonly min: number;
  readonly max: number;
}

/** The levels of the first release, which does not report them. */
export const FIRST_FEATURE_LEVELS: FeatureLevels = { min: 1, max: 1 };
