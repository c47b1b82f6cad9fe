import { readFile } from "node:fs/promises";
import { CodedError, decodeTextFile, isError, messageOf } from "@stratalog/base";
import { isScalar, parse } from "yaml";
import { refusePropertiesFile } from "./kafka-advice.ts";
import { brokerSettings, SETTING_NAMES, type SettingName } from "./settings.ts";

/** One configured value and its source. */
export interface GivenValue {
  readonly key: string;
  readonly value: unknown;
  /** In a file: the value with the characters that were written in place of each number or flag. */
  readonly written?: unknown;
  /** File, variable or flag, for messages. */
  readonly origin: string;
  readonly source: "file" | "environment" | "flag";
}

/** The variables of a process. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** Text of a configuration file, and its path for messages. */
export interface ConfigFile {
  readonly path: string;
  readonly text: string;
}

const ENV_PREFIX = "STRATALOG_";
/** Marks the defaults of a container image, which unlike other variables rank below the file. */
const IMAGE_PREFIX = `${ENV_PREFIX}IMAGE_`;

/**
 * Variables with our prefix that are not broker settings but may be set in the same shell. Any
 * other unknown name is a mistake that a broker refuses.
 */
const OTHER_VARIABLES = new Set(
  [
    // The command line
    ["BROKERS", "PROFILE", "TLS", "TLS_CA", "TLS_CERT", "TLS_KEY", "TLS_SERVER_NAME"],
    ["USER", "PASSWORD", "PASSWORD_FILE", "TOKEN", "TOKEN_FILE", "AUTH_INSECURE"],
    ["SCHEMA_REGISTRY", "SCHEMA_REGISTRY_AUTH", "SCHEMA_REGISTRY_AUTH_FILE", "SCHEMA_REGISTRY_CA"],
    ["FROM", "FROM_USER", "FROM_PASSWORD", "FROM_PASSWORD_FILE", "FROM_MECHANISM"],
    ["FROM_TLS", "FROM_TLS_CA", "FROM_TLS_CERT", "FROM_TLS_KEY", "FROM_TLS_SERVER_NAME"],
    ["FROM_AUTH_INSECURE", "REQUEST_TIMEOUT", "ROUTE", "HEALTH_FILE"],
    // The repository's tests
    ["SKIPS", "REQUIRE", "SOAK_SECONDS", "SOAK_SEED", "RAFT_VECTORS", "CHROMIUM"],
    // docker-compose.yml and its companion files
    ["IMAGE", "BUILD_NETWORK", "REGISTRY", "BASE_IMAGE", "NPM_REGISTRY", "CERTS", "S3_IMAGE"],
    ["PORT_1", "PORT_2", "PORT_3", "KAFKA_PORT_1", "KAFKA_PORT_2", "KAFKA_PORT_3"],
    ["HTTP_PORT_1", "HTTP_PORT_2", "HTTP_PORT_3", "GATEWAY_PORT"],
    ["PROMETHEUS_IMAGE", "PROMETHEUS_PORT", "GRAFANA_IMAGE", "GRAFANA_PORT"],
  ]
    .flat()
    .map((name) => ENV_PREFIX + name),
);

/**
 * Variables that Kubernetes sets in each pod for a Service of any name. For a Service named
 * `stratalog` all of them have our prefix.
 */
const OF_SERVICE = /_SERVICE_HOST$|_SERVICE_PORT(?:_\w+)?$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_[A-Z]+)?$/;

/**
 * The `…_PORT` variable of a Service may have the name of a setting but holds an address:
 * `tcp://10.96.0.17:9095`.
 */
const SERVICE_ADDRESS = /^(?:tcp|udp|sctp):\/\//;

function isOfService(variable: string, value: string): boolean {
  return OF_SERVICE.test(variable) || (variable.endsWith("_PORT") && SERVICE_ADDRESS.test(value));
}

/** The environment variable of a setting: `node.id` is `STRATALOG_NODE_ID`. */
export function environmentName(key: SettingName): string {
  return ENV_PREFIX + key.toUpperCase().replaceAll(".", "_");
}

const KEY_OF_VARIABLE = new Map(SETTING_NAMES.map((key) => [environmentName(key), key]));

/** Reads a configuration file. Errors: INVALID_CONFIG when it cannot be read. */
export async function readConfigFile(path: string): Promise<ConfigFile> {
  try {
    return { path, text: decodeTextFile(await readFile(path)) };
  } catch (error) {
    const reason = messageOf(error);
    throw new CodedError("INVALID_CONFIG", `cannot read the configuration file: ${reason}`, {
      cause: error,
      details: { path },
    });
  }
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Nested mappings and dotted names are equivalent: `listeners: {client: {port: 1}}` is
 * `listeners.client.port: 1`.
 */
function flatten(mapping: Readonly<Record<string, unknown>>, prefix: string): [string, unknown][] {
  return Object.entries(mapping).flatMap(([name, value]): [string, unknown][] => {
    const key = prefix === "" ? name : `${prefix}.${name}`;
    return isMapping(value) ? flatten(value, key) : [[key, value]];
  });
}

/**
 * Whether a file has a key twice that it may have only once. `strata cluster add` prints the
 * archive's settings, and older scripts append them to its output, so those may be repeated.
 */
function isRepeatedKey(a: unknown, b: unknown): boolean {
  if (!isScalar(a) || !isScalar(b) || a.value !== b.value) return false;
  // Only a whole setting may repeat: a mapping would replace the first one, with all its settings.
  return !SETTING_NAMES.some((name) => name === a.value && name.startsWith("remote."));
}

/** The values of a YAML file. Errors: INVALID_CONFIG for text that is not a YAML mapping. */
export function valuesOfFile(file: ConfigFile): GivenValue[] {
  // A lone CR ends a line in YAML, which the parser does not support.
  const text = file.text.replaceAll(/\r\n?/g, "\n");
  if (text.includes("\0")) {
    throw new CodedError("INVALID_CONFIG", `${file.path} has zero bytes: save the file as UTF-8`);
  }
  let document: unknown;
  let asTexts: unknown;
  try {
    document = parse(text, { maxAliasCount: 0, uniqueKeys: isRepeatedKey });
    asTexts = parse(text, { schema: "failsafe", logLevel: "error", uniqueKeys: false });
  } catch (error) {
    refusePropertiesFile(file.path, text);
    const reason = isError(error) ? (error.message.split("\n")[0] ?? "") : String(error);
    // Text copied from a web page may have no-break spaces, which editors do not show.
    const hint = file.text.includes("\u00A0") ? " (the file has no-break spaces)" : "";
    throw new CodedError("INVALID_CONFIG", `${file.path} is not valid YAML: ${reason}${hint}`, {
      cause: error,
    });
  }
  if (document === null || document === undefined) return [];
  if (!isMapping(document) || !isMapping(asTexts)) {
    refusePropertiesFile(file.path, text);
    throw new CodedError(
      "INVALID_CONFIG",
      `${file.path} must hold a mapping of settings, such as "node.id: 1"`,
    );
  }
  const values = flatten(document, "");
  for (const [key, value] of values) refuseBrokenText(file, `${key}: ${String(value)}`);
  const written = new Map(flatten(asTexts, ""));
  return values.map(([key, value]) => ({
    key,
    value,
    written: written.get(key),
    origin: file.path,
    source: "file",
  }));
}

/**
 * The replacement character for bytes that are not valid UTF-8. It is harmless in a comment but
 * would change a setting.
 */
const BROKEN = "\uFFFD";

function refuseBrokenText({ path, text }: ConfigFile, setting: string): void {
  if (!setting.includes(BROKEN)) return;
  const [word = ""] = setting.split(/[\s,]/).filter((part) => part.includes(BROKEN));
  const lines = text.split(/\r\n?|\n/);
  const line = lines.findIndex((each) => !each.startsWith("#") && each.includes(word)) + 1;
  const message = `line ${line} of ${path} is not UTF-8: save the file as UTF-8`;
  throw new CodedError("INVALID_CONFIG", message);
}

/**
 * The values of the environment. Every `STRATALOG_*` variable counts as a setting, so that misspelt
 * names are reported, except those of a Kubernetes Service. Templates leave variables empty, so an
 * empty one counts as unset, unless its setting may be empty.
 */
export function valuesOfEnvironment(environment: Variables): GivenValue[] {
  const variables = Object.entries(environment).filter(([name]) => !name.startsWith(IMAGE_PREFIX));
  return valuesOfVariables(variables, ENV_PREFIX);
}

/** The image's defaults. A setting's own variable hides its default, even if it is empty. */
export function valuesOfImage(environment: Variables): GivenValue[] {
  const variables = Object.entries(environment).filter(
    ([name]) => environment[name.replace(IMAGE_PREFIX, ENV_PREFIX)] !== "",
  );
  return valuesOfVariables(variables, IMAGE_PREFIX);
}

function valuesOfVariables(
  variables: readonly (readonly [string, string | undefined])[],
  prefix: string,
): GivenValue[] {
  return variables.flatMap(([variable, value]): GivenValue[] => {
    if (!variable.startsWith(prefix) || value === undefined) return [];
    if (OTHER_VARIABLES.has(variable) || isOfService(variable, value)) return [];
    const name = variable.slice(prefix.length);
    const guess = name.toLowerCase().replaceAll("_", ".");
    const key = KEY_OF_VARIABLE.get(ENV_PREFIX + name);
    if (value === "" && key !== undefined && !brokerSettings.shape[key].safeParse("").success) {
      return [];
    }
    return [
      {
        key: key ?? guess,
        value,
        origin: `environment variable ${variable}`,
        source: "environment",
      },
    ];
  });
}

/** The values of `key=value` flags. Errors: INVALID_CONFIG for a flag without `=`. */
export function valuesOfFlags(flags: readonly string[]): GivenValue[] {
  return flags.map((flag) => {
    const split = flag.indexOf("=");
    if (split <= 0) {
      throw new CodedError("INVALID_CONFIG", `"--set ${flag}" must be written --set key=value`);
    }
    const key = flag.slice(0, split).trim();
    return { key, value: flag.slice(split + 1), origin: `flag --set ${key}`, source: "flag" };
  });
}
