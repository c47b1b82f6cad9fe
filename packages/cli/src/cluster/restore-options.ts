import type { ConnectionOptions } from "../shared/client-command.ts";
import type { StoreOptions } from "../shared/store-options.ts";

/** Options of `strata cluster restore`. */
export interface RestoreOptions extends StoreOptions {
  readonly output: "table" | "json";
  readonly clusterId?: string;
  readonly metadataAt?: string;
  readonly brokerId?: number;
  readonly takeOver?: boolean;
  readonly allowGaps?: boolean;
  readonly rewind?: readonly string[];
  readonly keepNewest?: readonly string[];
  readonly resume?: readonly string[];
  readonly execute?: boolean;
}

/** Options of `strata cluster restore-once`. */
export type RestoreOnceOptions = RestoreOptions &
  ConnectionOptions & { readonly peersFile?: string };
