import type { DryRunFlag, FormatOptions } from "../shared/client-command.ts";
import type { StoreOptions } from "../shared/store-options.ts";

/** Options of `strata topic restore` without `--at`. */
export interface UndoOptions extends FormatOptions, DryRunFlag {
  readonly as?: string;
  readonly id?: string;
}

/** Options of `strata topic restore` from the backup. */
export interface RestoreTopicOptions extends FormatOptions, StoreOptions {
  readonly at: string;
  readonly as?: string;
  readonly group?: readonly string[];
  readonly replicationFactor?: number;
  readonly clusterId?: string;
  readonly allowGaps?: boolean;
  readonly execute?: boolean;
}
