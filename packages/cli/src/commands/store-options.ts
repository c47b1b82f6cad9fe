import { type Command, Option } from "commander";

/** How a command without a broker reaches the archive. */
export interface StoreOptions {
  readonly from?: string;
  readonly config?: string;
  readonly endpoint?: string;
  readonly region?: string;
  readonly pathStyle?: string;
  readonly caFile?: string;
  readonly keysFile?: string;
  readonly credentials?: string;
}

/** Adds the flags that stand for a broker's `remote.storage.*`. None takes a key. */
export function withStoreOptions(command: Command): Command {
  const pathStyle = new Option("--path-style <bool>", "whether the bucket is named in the path");
  const credentials = new Option("--credentials <source>", "aws: Amazon's default chain");
  return command
    .option("--from <url>", "the archive: s3://bucket/prefix or file:///path")
    .option("--config <file>", "take the archive's settings from a broker's YAML file")
    .option("--endpoint <url>", "address of the S3 store (default: Amazon's)")
    .option("--region <name>", "region of the bucket")
    .addOption(pathStyle.choices(["true", "false"]))
    .option("--ca-file <file>", "authorities of the endpoint's certificate")
    .option("--keys-file <file>", "file with the keys (default: the AWS_* variables)")
    .addOption(credentials.choices(["keys", "aws"]));
}
