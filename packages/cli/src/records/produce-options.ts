import type { ConnectionOptions } from "../shared/client-command.ts";
import type { LineSet } from "../shared/line-set.ts";
import type { SchemaOptions } from "../shared/schema-options.ts";

/** Options of `strata produce`. */
export interface ProduceCommandOptions extends ConnectionOptions, SchemaOptions {
  readonly file?: string;
  readonly keyField?: string;
  readonly keySeparator?: string;
  readonly id?: string;
  readonly idField?: string;
  readonly timestampField?: string;
  readonly json?: boolean;
  readonly keepPartitions?: boolean;
  readonly repartition?: boolean;
  readonly keepTimeOrder?: boolean;
  readonly csv?: boolean;
  readonly separator?: string;
  readonly headingLine?: number;
  readonly columns?: string;
  readonly nullMarker?: string;
  readonly header?: readonly (readonly [string, string])[];
  readonly encoding?: string;
  readonly lines?: LineSet;
  readonly partition?: number;
  readonly compression: "none" | "gzip" | "lz4" | "zstd";
}
