/** Options of `strata init compose`. */
export interface InitComposeOptions {
  readonly hosts?: readonly string[];
  readonly address?: string;
  readonly name?: string;
  readonly image?: string;
  readonly http?: boolean;
  readonly certName?: readonly string[];
  readonly renew?: boolean;
  readonly newCa?: boolean;
  readonly backup?: string;
  readonly backupEndpoint?: string;
  readonly backupRegion?: string;
  readonly backupKeysFile?: string;
  readonly backupAwsRole?: boolean;
}
