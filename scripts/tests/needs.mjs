// The names that STRATALOG_REQUIRE takes.

/** What a test may need that a fresh clone on a bare machine does not have. */
export const NEEDS = /** @type {const} */ ([
  "actionlint",
  "browser",
  "compose-plugin",
  "curl",
  "data",
  "docker",
  "envoy",
  "git",
  "grpc-tools",
  "kafka-clients",
  "kafka-messages",
  "karapace",
  "kubernetes",
  "minio",
  "openssl",
  "postgres",
  "promtool",
  "proxies",
  "python",
  "registry",
  "release",
  "root",
  "runtimes",
  "s3",
  "schemathesis",
  "site",
  "slow",
  "vectors",
  "workerd",
]);

/** @param {string | undefined} value of STRATALOG_REQUIRE */
export function requiredNeeds(value = "") {
  return value
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}

/**
 * The error message if STRATALOG_REQUIRE has an unknown name. Ignoring a misspelt name would skip
 * the very tests that it was meant to require.
 * @param {string | undefined} value
 */
export function unknownNeedError(value) {
  const unknown = requiredNeeds(value).find((name) => !NEEDS.includes(name));
  if (unknown === undefined) return undefined;
  return `STRATALOG_REQUIRE has the unknown name "${unknown}". It takes these, separated by commas: ${NEEDS.join(", ")}`;
}
