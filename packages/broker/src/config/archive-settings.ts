import { z } from "zod";
import { nonEmptyText, parseScalar, whole } from "./setting-types.ts";

const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;

/** Settings of the archive and its object store. */
export const archiveSettings = {
  "remote.storage.url": nonEmptyText()
    .optional()
    .describe(
      "Store of the archive, the same for all brokers: s3://bucket/prefix, or file:///path of a " +
        "directory that they share. Bucket or directory must exist. Unset: no archive.",
    ),
  "remote.storage.default": z
    .preprocess(parseScalar, z.boolean())
    .default(false)
    .describe("Whether new topics are archived unless they set remote.storage.enable."),
  "remote.storage.endpoint": nonEmptyText()
    .optional()
    .describe("Address of the S3 store, such as https://s3.example.com. Unset: Amazon's."),
  "remote.storage.region": nonEmptyText()
    .optional()
    .describe("Region of the bucket. Unset: us-east-1, which most other stores accept."),
  "remote.storage.path.style": z
    .preprocess(parseScalar, z.boolean())
    .optional()
    .describe(
      "Whether requests name the bucket in the path and not in the host. Unset: true with an " +
        "endpoint, and for a bucket whose name is no label of a host name.",
    ),
  "remote.storage.ca.file": nonEmptyText()
    .optional()
    .describe("Authorities of the endpoint's certificate, PEM. Unset: those of the system."),
  "remote.storage.keys.file": nonEmptyText()
    .optional()
    .describe(
      "File with the lines AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=… and perhaps " +
        "AWS_SESSION_TOKEN=…; a change needs no restart. Unset: variables of these names.",
    ),
  "remote.storage.credentials": z
    .enum(["keys", "aws"])
    .default("keys")
    .describe(
      "keys: from that file or those variables. aws: from Amazon's default chain, which has the " +
        "roles of machines and pods; install @aws-sdk/credential-provider-node beside the broker.",
    ),
  "remote.storage.cache.bytes": whole(16 * MIB, 1024 * 1024 * MIB)
    .default(256 * MIB)
    .describe("Memory for what readers get from the archive."),
  "remote.delete.delay.ms": whole(0, Number.MAX_SAFE_INTEGER)
    .default(7 * DAY_MS)
    .describe("Time for which the archive of a deleted topic is kept."),
};

/** Whether a message must not quote this setting: people put keys into such addresses. */
export function mayHoldKeys(key: string): boolean {
  return key === "remote.storage.url" || key === "remote.storage.endpoint";
}
