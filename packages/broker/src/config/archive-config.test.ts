import { inspect } from "node:util";
import { runsOn } from "@stratalog/base/testing";
import type { S3Address } from "@stratalog/object-store";
import { expect, it } from "vitest";
import { loadBrokerConfig } from "./load-broker-config.ts";

/** Names are given without `remote.storage.`. */
const load = (...flags: string[]) =>
  loadBrokerConfig({
    flags: ["node.id=1", "data.dir=d", ...flags.map((flag) => `remote.storage.${flag}`)],
  });
const S3 = "url=s3://logs/a/b/";

it("there is no archive without a URL", () => {
  expect(load().archive).toBeUndefined();
});

it.runIf(runsOn("POSIX", "paths without a drive"))("a directory needs nothing but its URL", () => {
  expect(load("url=file:///mnt/old%20logs", "default=true").archive).toEqual({
    store: { kind: "directory", url: "file:///mnt/old%20logs", path: "/mnt/old logs" },
    isDefault: true,
    ignoredClusters: [],
    cacheBytes: 268_435_456,
    deleteDelayMs: 604_800_000,
    backupRetentionMs: 604_800_000,
  });
});

it("a backup retention needs a store, and raises only the default delay for deleted topics", () => {
  const delayOf = (retentionMs: number, ...flags: string[]) =>
    loadBrokerConfig({
      flags: ["node.id=1", "data.dir=d", `remote.backup.retention.ms=${retentionMs}`, ...flags],
    }).archive?.deleteDelayMs;
  const url = `remote.storage.${S3}`;
  expect([delayOf(1, url), delayOf(1e10, url)]).toEqual([604_800_000, 1e10]);
  expect(delayOf(1e10, url, "remote.delete.delay.ms=5")).toBe(5);
  expect(() => delayOf(1)).toThrow("remote.backup.retention.ms needs remote.storage.url");
});

it.each([
  [[S3], { url: "s3://logs/a/b", bucket: "logs", prefix: "a/b/", keys: { from: "environment" } }],
  [[S3], { endpoint: "https://s3.us-east-1.amazonaws.com", isPathStyle: false }],
  [[S3, "region=cn-north-1"], { endpoint: "https://s3.cn-north-1.amazonaws.com.cn" }],
  [[S3, "region=eusc-de-east-1"], { endpoint: "https://s3.eusc-de-east-1.amazonaws.eu" }],
  [["url=s3://my.logs"], { prefix: "", isPathStyle: true }],
  [[S3, "endpoint=HTTP://127.0.0.1:9/"], { endpoint: "http://127.0.0.1:9", isPathStyle: true }],
  [[S3, "endpoint=https://s3.example", "path.style=false"], { isPathStyle: false }],
  [[S3, "keys.file=k", "ca.file=c"], { keys: { from: "file", path: "k" }, caFile: "c" }],
  [[S3, "credentials=aws"], { keys: { from: "aws" } }],
])("%j gives %j", (flags, store) => {
  expect(load(...flags)).toMatchObject({ archive: { store }, warnings: [] });
});

it.each([
  [["default=true"], "default needs remote.storage.url"],
  [["endpoint=https://s3.example"], "endpoint needs a remote.storage.url that begins with s3://"],
  [["url=file:///C:/a", "credentials=aws"], "credentials needs a remote.storage.url that begins"],
  [["url=/mnt/logs"], "url must be s3://bucket/prefix, or file:///path"],
  [["url=file://mnt/logs"], "with three slashes"],
  [["url=file:///a#b"], "%23"],
  [["url=s3://host:9000/logs"], "without host or port"],
  [["url=s3://logs/../a"], "must have a prefix of letters"],
  [[S3, "endpoint=s3.example:9000"], "endpoint must be http://host:port or https://"],
  [[S3, "region=eu west"], "region must be a name"],
  [[S3, "endpoint=http://127.0.0.1", "ca.file=c"], "ca.file needs a remote.storage.endpoint with"],
  [[S3, "endpoint=http://127.0.0.1", "path.style=false"], "an IP address"],
  [[S3, "credentials=aws", "keys.file=k"], "set only one"],
  [["url=file:///C:/a", "encryption=AES256"], "encryption needs a remote.storage.url that begins"],
  [[S3, "encryption=kms"], "aws:kms"],
  [[S3, "kms.key.id=k"], "kms.key.id needs remote.storage.encryption=aws:kms"],
  [[S3, "encryption=AES256", "kms.key.id=k"], "needs remote.storage.encryption=aws:kms"],
  [[S3, "encryption=aws:kms", "kms.key.id=my key"], "must be a key's id, alias or ARN"],
])("%j is refused: %s", (flags, message) => {
  expect(() => load(...flags)).toThrow(message);
});

it.each([
  [["url=s3://id:hunter2@logs/a"]],
  [["url=s3://id:hun/ter2$x@logs/a"]],
  [[`url=s3://id:hunter2@logs/${"a".repeat(2000)}`]],
  [["url=s3://logs/a?secret=hunter2"]],
  [["url=file://id:hunter2@host/a"]],
  [[S3, "endpoint=https://id:hunter2@s3.example"]],
  [[S3, "endpoint=https://id:hunter2@["]],
])("an address with a password is refused and not repeated: %#", (flags) => {
  let refusal: unknown;
  try {
    load(...flags);
  } catch (error) {
    refusal = error;
  }
  expect(refusal).toMatchObject({ code: "INVALID_CONFIG" });
  expect(inspect(refusal)).not.toMatch(/hun\/?ter2/);
});

it.each([
  ["30", ["only 30 ms"]],
  ["604800", ["only about 10.1 minutes"]],
  ["1w", []],
])("a backup retention of %s has the warnings %j", (value, texts) => {
  const flags = [
    "node.id=1",
    "data.dir=d",
    `remote.storage.${S3}`,
    `remote.backup.retention.ms=${value}`,
  ];
  expect(loadBrokerConfig({ flags }).warnings).toEqual(
    texts.map((text) => expect.stringContaining(text)),
  );
});

it("an endpoint without TLS gets a warning, unless it is on this machine", () => {
  expect(load(S3, "endpoint=http://s3.example").warnings).toEqual([
    expect.stringMatching(/no TLS/),
  ]);
  expect(load(S3, "endpoint=http://[::1]:9000").warnings).toEqual([]);
});

it.each([
  [{ AWS_REGION: "eu-west-1", AWS_DEFAULT_REGION: "eu-west-2" }, [], "eu-west-1", "us-east-1"],
  [{ AWS_REGION: "", AWS_DEFAULT_REGION: "eu-west-2" }, [], "eu-west-2", "us-east-1"],
  [{ AWS_REGION: "eu west" }, [], "us-east-1", undefined],
  [{ AWS_REGION: "eu-west-1" }, ["region=eu-north-1"], "eu-north-1", undefined],
  [{ AWS_REGION: "eu-west-1" }, ["endpoint=https://s3.example"], "us-east-1", undefined],
])("%j with %j gives the region %s, and then %s", (environment, more, region, fallback) => {
  const flags = [S3, ...more].map((flag) => `remote.storage.${flag}`);
  const config = loadBrokerConfig({ environment, flags: ["node.id=1", "data.dir=d", ...flags] });
  const store = config.archive?.store as S3Address;
  expect([store.region, store.fallback?.region]).toEqual([region, fallback]);
});
