/** Options of `strata dev`. */
export interface DevCommandOptions {
  readonly brokers?: number;
  readonly data: string;
  readonly archive?: string;
  readonly set: readonly string[];
  /** False with `--no-http`. */
  readonly http: boolean;
  readonly httpPort?: number;
  readonly allowHost: readonly string[];
  readonly apply?: string;
  readonly yes?: boolean;
  readonly tour?: boolean;
  readonly exit?: boolean;
  readonly events?: string;
}
