import { assert, isLoopbackUrl, settingInWords } from "@stratalog/base";
import { parseStoreUrl, type S3Address, type S3Location } from "@stratalog/object-store";
import type { ArchiveConfig } from "./broker-config.ts";
import type { Variables } from "./config-sources.ts";
import type { SettingValues } from "./settings.ts";

const DEFAULT_REGION = "us-east-1";
const REGION = /^[\w-]+$/;

/** The archive as configured; undefined without a URL. The settings must have no problems. */
export function archiveConfigOf(
  values: SettingValues,
  variables: Variables,
): ArchiveConfig | undefined {
  const url = values["remote.storage.url"];
  if (url === undefined) return undefined;
  const location = parseStoreUrl(url);
  assert(!("problem" in location), "remote.storage.url was checked");
  return {
    store: location.kind === "s3" ? s3AddressOf(location, values, variables) : location,
    isDefault: values["remote.storage.default"],
    cacheBytes: values["remote.storage.cache.bytes"],
    deleteDelayMs: values["remote.delete.delay.ms"],
    backupRetentionMs: values["remote.backup.retention.ms"],
    ignoredClusters: values["remote.storage.ignored.clusters"],
  };
}

/** By default, a deleted topic can be restored for at least as long as deleted records. */
export function withDeleteDelay(
  values: SettingValues,
  isGiven: (key: string) => boolean,
): SettingValues {
  const key = "remote.delete.delay.ms";
  if (isGiven(key)) return values;
  return { ...values, [key]: Math.max(values[key], values["remote.backup.retention.ms"]) };
}

/** Problems of the archive's settings, one line each. None quotes an address. */
export function archiveProblems(
  values: SettingValues,
  isGiven: (key: string) => boolean,
): string[] {
  const url = values["remote.storage.url"];
  const location = url === undefined ? undefined : parseStoreUrl(url);
  if (location && "problem" in location) return [`remote.storage.url ${location.problem}`];
  if (location?.kind === "s3") return s3Problems(location, values);
  const problems = (
    [
      "endpoint",
      "region",
      "path.style",
      "ca.file",
      "keys.file",
      "encryption",
      "kms.key.id",
    ] as const
  )
    .filter((name) => values[`remote.storage.${name}`] !== undefined)
    .map((name) => `remote.storage.${name} needs a remote.storage.url that begins with s3://`);
  if (values["remote.storage.credentials"] === "aws") {
    problems.push("remote.storage.credentials needs a remote.storage.url that begins with s3://");
  }
  if (location === undefined && values["remote.storage.ignored.clusters"].length > 0) {
    problems.push("remote.storage.ignored.clusters needs remote.storage.url");
  }
  const retention = "remote.backup.retention.ms";
  if (location === undefined && isGiven(retention) && values[retention] > 0) {
    problems.push(`${retention} needs remote.storage.url`);
  }
  if (location === undefined && values["remote.storage.default"] === true) {
    problems.push("remote.storage.default needs remote.storage.url");
  }
  return problems;
}

/** What is valid in the archive's settings and may not be meant. They must have no problems. */
export function archiveWarnings(values: SettingValues): string[] {
  return [...retentionWarnings(values), ...endpointWarnings(values)];
}

/** Hardly anyone undoes a deletion within an hour, so such a number was meant as days or seconds. */
function retentionWarnings(values: SettingValues): string[] {
  const key = "remote.backup.retention.ms";
  if (values[key] === 0 || values[key] >= 3_600_000) return [];
  return [`${key} is only ${settingInWords(key, `${values[key]}`)}; for seven days, write 7d`];
}

function endpointWarnings(values: SettingValues): string[] {
  const endpoint = values["remote.storage.endpoint"];
  if (endpoint === undefined || values.insecure) return [];
  const { protocol, hostname } = new URL(endpoint);
  if (protocol === "https:" || isLoopbackUrl({ hostname })) return [];
  return ["remote.storage.endpoint has no TLS: records and password verifiers travel unencrypted"];
}

function s3Problems(location: S3Location, values: SettingValues): string[] {
  const given = values["remote.storage.endpoint"];
  if (given !== undefined && !(/^https?:\/\/[^@?#]+$/i.test(given) && URL.canParse(given))) {
    return [
      "remote.storage.endpoint must be http://host:port or https://host:port, without user, password or query",
    ];
  }
  const { bucket, endpoint, region, isPathStyle, caFile } = s3AddressOf(location, values);
  if (!REGION.test(region)) return ["remote.storage.region must be a name such as eu-west-1"];
  const problems = encryptionProblems(values);
  if (caFile !== undefined && endpoint.startsWith("http:")) {
    problems.push("remote.storage.ca.file needs a remote.storage.endpoint with https://");
  }
  if (!isPathStyle && !URL.canParse(`http://${bucket}.${new URL(endpoint).host}`)) {
    problems.push("remote.storage.path.style must be true for an endpoint that is an IP address");
  }
  if (!isPathStyle && bucket !== bucket.toLowerCase()) {
    problems.push("remote.storage.path.style must be true for a bucket with capitals");
  }
  if (values["remote.storage.credentials"] === "aws" && values["remote.storage.keys.file"]) {
    problems.push("remote.storage.credentials=aws reads no remote.storage.keys.file: set only one");
  }
  return problems;
}

function encryptionProblems(values: SettingValues): string[] {
  const { "remote.storage.encryption": encryption, "remote.storage.kms.key.id": keyId } = values;
  if (keyId === undefined) return [];
  if (encryption?.startsWith("aws:kms") !== true) {
    return ["remote.storage.kms.key.id needs remote.storage.encryption=aws:kms"];
  }
  return /^[!-~]+$/.test(keyId)
    ? []
    : ["remote.storage.kms.key.id must be a key's id, alias or ARN"];
}

function s3AddressOf(
  location: S3Location,
  values: SettingValues,
  variables: Variables = {},
): S3Address {
  const { "remote.storage.endpoint": endpoint, "remote.storage.keys.file": keysFile } = values;
  const otherKeys = values["remote.storage.credentials"] === "aws" ? "aws" : "environment";
  return {
    ...location,
    ...placeOf(values, variables),
    // Amazon's certificates cover one label before the endpoint, so none with a dot.
    isPathStyle:
      values["remote.storage.path.style"] ??
      (endpoint !== undefined || !/^[a-z\d-]+$/.test(location.bucket)),
    caFile: values["remote.storage.ca.file"],
    keys: keysFile === undefined ? { from: otherKeys } : { from: "file", path: keysFile },
    encryption: values["remote.storage.encryption"],
    kmsKeyId: values["remote.storage.kms.key.id"],
  };
}

function placeOf(
  { "remote.storage.endpoint": endpoint, "remote.storage.region": region }: SettingValues,
  variables: Variables,
): Pick<S3Address, "endpoint" | "region" | "fallback"> {
  if (endpoint !== undefined) {
    return {
      endpoint: new URL(endpoint).href.replace(/\/$/, ""),
      region: region ?? DEFAULT_REGION,
    };
  }
  const ofMachine = [variables["AWS_REGION"], variables["AWS_DEFAULT_REGION"]].find((name) =>
    REGION.test(name ?? ""),
  );
  if (region !== undefined || ofMachine === undefined) return atAmazon(region ?? DEFAULT_REGION);
  // AWS sets these variables to the machine's region. Earlier releases ignored them, so a
  // working broker may have its bucket in the default region.
  return { ...atAmazon(ofMachine), fallback: atAmazon(DEFAULT_REGION) };
}

function atAmazon(region: string): Pick<S3Address, "endpoint" | "region"> {
  return { endpoint: `https://s3.${region}.${amazonDomainOf(region)}`, region };
}

/** China and the European Sovereign Cloud have domains of their own. */
function amazonDomainOf(region: string): string {
  if (region.startsWith("cn-")) return "amazonaws.com.cn";
  return region.startsWith("eusc-") ? "amazonaws.eu" : "amazonaws.com";
}
