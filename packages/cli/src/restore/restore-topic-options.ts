import type { FormatOptions } from "../shared/client-command.ts";
import type { StoreOptions } from "../shared/store-options.ts";

/** Options of `strata topic restore`. */
export interface RestoreTopicOptions extends FormatOptions, StoreOptions {
  readonly at: string;
  readonly as?: string;
  readonly group?: readonly string[];
  readonly replicationFactor?: number;
  readonly clusterId?: string;
  readonly allowGaps?: boolean;
  readonly execute?: boolean;
}
