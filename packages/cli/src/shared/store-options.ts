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
  const pathStyle = new Option(
    "--path-style <bool>",
    "put the bucket name in the URL's path instead of its host",
  );
  const credentials = new Option(
    "--credentials <source>",
    "source of the credentials; aws uses the AWS default provider chain",
  );
  return command
    .option("--from <url>", "the archive: s3://bucket/prefix or file:///path")
    .option("--config <file>", "read the archive's settings from a broker's YAML file")
    .option("--endpoint <url>", "URL of the S3-compatible store (default: Amazon S3)")
    .option("--region <name>", "region of the bucket")
    .addOption(pathStyle.choices(["true", "false"]))
    .option("--ca-file <file>", "CA certificates for the endpoint")
    .option(
      "--keys-file <file>",
      "file with the access keys (default: the AWS_* environment variables)",
    )
    .addOption(credentials.choices(["keys", "aws"]));
}
