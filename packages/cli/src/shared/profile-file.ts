import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { CodedError, decodeJson, type Shaped, shape, utf8OfFile } from "@stratalog/base";

const FIELDS = {
  brokers: shape.text,
  route: shape.optional(shape.oneOf(["auto", "direct", "entry"])),
  tls: shape.optional(shape.flag),
  tlsCa: shape.optional(shape.text),
  tlsCert: shape.optional(shape.text),
  tlsKey: shape.optional(shape.text),
  tlsServerName: shape.optional(shape.text),
  user: shape.optional(shape.text),
  passwordFile: shape.optional(shape.text),
  tokenFile: shape.optional(shape.text),
  authInsecure: shape.optional(shape.flag),
  schemaRegistry: shape.optional(shape.text),
  schemaRegistryAuthFile: shape.optional(shape.text),
  schemaRegistryCa: shape.optional(shape.text),
};
const PROFILE = shape.object(FIELDS);

/** Addresses, TLS options, login and schema registry of a cluster, without secrets. Paths are absolute. */
export type Profile = Shaped<typeof PROFILE>;

const CONTENT = shape.object({
  current: shape.optional(shape.text),
  profiles: shape.map(PROFILE),
});

const ANY_FIELDS = shape.map({ read: (value: unknown) => value });

/** All profiles of a user, and the name of the default one. */
export interface Profiles {
  readonly current: string | undefined;
  readonly profiles: ReadonlyMap<string, Profile>;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Path of a user's profiles: `stratalog/profiles.json` under XDG_CONFIG_HOME, else ~/.config. */
export function profilePath(environment: Environment): string {
  const home = environment["XDG_CONFIG_HOME"];
  const folder = home === undefined || home === "" ? join(homedir(), ".config") : home;
  return join(folder, "stratalog", "profiles.json");
}

/** Reads the profiles; none when there is no file. Errors: INVALID_CONFIG. */
export async function readProfiles(path: string): Promise<Profiles> {
  let bytes: Uint8Array;
  try {
    bytes = utf8OfFile(await readFile(path));
  } catch (error) {
    if (isMissing(error)) return { current: undefined, profiles: new Map() };
    const reason = error instanceof Error ? error.message : String(error);
    throw new CodedError("INVALID_CONFIG", `cannot read the profiles: ${reason}`, { cause: error });
  }
  const decoded = decodeJson(bytes, CONTENT);
  if (decoded.ok) {
    return { current: decoded.value.current, profiles: decoded.value.profiles };
  }
  throw new CodedError(
    "INVALID_CONFIG",
    `${path} is not a list of profiles: ${decoded.reason}; fix or remove the file`,
  );
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ENOENT";
}

/** Replaces the file atomically. Errors: DIRECTORY_UNUSABLE when it cannot be written. */
export async function writeProfiles(path: string, content: Profiles): Promise<void> {
  const draft = `${path}.${process.pid}`;
  try {
    const former = await readFile(path).then(utf8OfFile, () => new Uint8Array());
    const text = JSON.stringify(withUnknownFields(content, former), undefined, 2);
    await mkdir(dirname(path), { recursive: true });
    // Private: the file names brokers and the paths of keys.
    await writeFile(draft, `${text}\n`, { mode: 0o600 });
    await rename(draft, path);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const message = `cannot write ${path}: ${reason}; set XDG_CONFIG_HOME to use another directory`;
    throw new CodedError("DIRECTORY_UNUSABLE", message, { cause: error });
  }
}

/** All releases on a machine share the file, so the fields of another one must survive a write. */
function withUnknownFields({ current, profiles }: Profiles, formerFile: Uint8Array): object {
  const decoded = decodeJson(formerFile, ANY_FIELDS);
  const file = Object.fromEntries(decoded.ok ? decoded.value : []);
  const former = shape.map(ANY_FIELDS).read(file["profiles"] ?? {}, "profiles");
  const merged = [...profiles].map(([name, profile]) => {
    const unknown = [...(former.get(name) ?? [])].filter(([key]) => !Object.hasOwn(FIELDS, key));
    return [name, { ...profile, ...Object.fromEntries(unknown) }] as const;
  });
  return { ...file, current, profiles: Object.fromEntries(merged) };
}

/** Finds a profile. Errors: INVALID_REQUEST when it does not exist. */
export function profileNamed(content: Profiles, name: string): Profile {
  const profile = content.profiles.get(name);
  if (profile !== undefined) return profile;
  const names = [...content.profiles.keys()].toSorted().join(", ");
  throw new CodedError(
    "INVALID_REQUEST",
    `there is no profile "${name}"; ${names === "" ? "none are defined" : `there are ${names}`}`,
    { details: { isMissing: true } },
  );
}
