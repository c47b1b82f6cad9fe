import { z } from "zod";
import { nonEmptyText, parseList, parseScalar, whole } from "./setting-types.ts";

const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;

/** Settings of the archive and its object store. */
export const archiveSettings = {
  "remote.storage.url": nonEmptyText()
    .optional()
    .describe(
      "Enables the backup and tiered storage, and says where the archive is: s3://bucket/prefix, or " +
        "file:///path for a directory that all brokers share. Use the same value on every " +
        "broker. The bucket or directory must already exist.",
    ),
  "remote.storage.default": z
    .preprocess(parseScalar, z.boolean())
    .optional()
    .describe(
      "Whether every topic is backed up unless it sets remote.storage.enable=false. Defaults to " +
        "true. A cluster that had a store before 0.11.0 must set it either way. Changing it " +
        "to false ends no backup that has begun.",
    ),
  "remote.storage.endpoint": nonEmptyText()
    .optional()
    .describe(
      "The URL of an S3-compatible store, such as https://s3.example.com. Defaults to Amazon S3.",
    ),
  "remote.storage.region": nonEmptyText()
    .optional()
    .describe(
      "The bucket's region. For Amazon S3 it defaults to AWS_REGION or AWS_DEFAULT_REGION. " +
        "Otherwise it defaults to us-east-1, which most S3-compatible stores accept.",
    ),
  "remote.storage.path.style": z
    .preprocess(parseScalar, z.boolean())
    .optional()
    .describe(
      "Whether requests put the bucket name in the URL's path instead of its host. Defaults " +
        "to true if an endpoint is set, or if the bucket name is not a valid DNS label.",
    ),
  "remote.storage.ca.file": nonEmptyText()
    .optional()
    .describe(
      "The CA certificates that verify the endpoint, as a PEM file. Defaults to those that " +
        "Node trusts, including NODE_EXTRA_CA_CERTS, and the system's.",
    ),
  "remote.storage.keys.file": nonEmptyText()
    .optional()
    .describe(
      "A file with the lines AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=… and optionally " +
        "AWS_SESSION_TOKEN=…. You can change it without a restart. Defaults to the " +
        "environment variables with those names.",
    ),
  "remote.storage.credentials": z
    .enum(["keys", "aws"])
    .default("keys")
    .describe(
      "Where the credentials come from. keys uses remote.storage.keys.file or the " +
        "environment. aws uses the AWS default provider chain, which includes instance and " +
        "pod roles. It needs the package @aws-sdk/credential-provider-node, which the container " +
        "image has.",
    ),
  "remote.storage.encryption": z
    .enum(["AES256", "aws:kms", "aws:kms:dsse"])
    .optional()
    .describe(
      "The server-side encryption that uploads ask for, in the header " +
        "x-amz-server-side-encryption. Defaults to the bucket's own setting.",
    ),
  "remote.storage.kms.key.id": nonEmptyText()
    .optional()
    .describe(
      "The id, alias or ARN of the KMS key, if remote.storage.encryption is aws:kms or " +
        "aws:kms:dsse. Defaults to the store's own KMS key.",
    ),
  "remote.storage.cache.bytes": whole(16 * MIB, 1024 * 1024 * MIB)
    .default(256 * MIB)
    .describe("The memory for caching records read from the archive."),
  "remote.storage.ignored.clusters": z
    .preprocess(
      parseList,
      z.array(nonEmptyText()).max(1_000).meta({ title: "a list of cluster ids" }),
    )
    .default([])
    .describe(
      "The ids of other clusters that have a backup in the same store, separated by commas. A " +
        "new cluster does not form beside a backup that is not listed, because its brokers may " +
        "have lost their disks. A cluster that has formed does not need this setting.",
    ),
  "remote.backup.retention.ms": whole(0, Number.MAX_SAFE_INTEGER)
    .default(7 * DAY_MS)
    .describe(
      "How long the archive keeps records after retention or `delete-records` has removed them, " +
        "so that a restore to an earlier time gets them back. It does not apply to topics with " +
        "erasure or compaction. Set the same value on all brokers.",
    ),
  "remote.delete.delay.ms": whole(0, Number.MAX_SAFE_INTEGER)
    .default(7 * DAY_MS)
    .describe(
      "How long the archive of a deleted topic is kept, unless an erasure is due sooner. " +
        "The default rises to `remote.backup.retention.ms` if that is longer.",
    ),
};

/** Whether a message must not quote this setting: people put keys into such addresses. */
export function mayHoldKeys(key: string): boolean {
  return key === "remote.storage.url" || key === "remote.storage.endpoint";
}
