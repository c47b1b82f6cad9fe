import { resolve } from "node:path";
import { readSecret } from "../shared/secret-input.ts";
import type { AuthOptions } from "../shared/auth-options.ts";
import {
  DRY_RUN_NOTE,
  type DryRunFlag,
  type FormatOptions,
  printOutput,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import type { RegistryOptions } from "../shared/schema-options.ts";
import type { TlsOptions } from "../shared/tls-options.ts";
import { registryOf } from "../shared/open-registry.ts";
import {
  type Profile,
  profileNamed,
  profilePath,
  readProfiles,
  writeProfiles,
} from "../shared/profile-file.ts";

/** Options of `strata profile add`. */
export interface ProfileOptions extends TlsOptions, AuthOptions, RegistryOptions {
  readonly brokers: string;
  readonly route?: Profile["route"];
  readonly schemaRegistry?: string;
}

/** Prints all profiles. */
export async function listProfiles(options: FormatOptions, context: CliContext): Promise<void> {
  const { current, profiles } = await readProfiles(profilePath(process.env));
  const rows = [...profiles].toSorted(([a], [b]) => (a < b ? -1 : 1));
  await printOutput(context, options, {
    json: rows.map(([name, profile]) => ({ name, isCurrent: name === current, ...profile })),
    headings: ["profile", "used", "brokers", "tls", "login"],
    rows: rows.map(([name, profile]) => [
      name,
      name === current ? "yes" : "",
      profile.brokers,
      tlsText(profile),
      profile.user ?? (profile.tokenFile === undefined ? "" : "token"),
    ]),
  });
}

function tlsText({ tls, tlsCa, tlsCert }: Profile): string {
  if (tlsCert !== undefined) return "with own certificate";
  return tls === true || tlsCa !== undefined ? "yes" : "no";
}

/** Adds or replaces a profile; the first one becomes the default. */
export async function addProfile(
  name: string,
  options: ProfileOptions,
  context: CliContext,
): Promise<void> {
  const path = profilePath(process.env);
  const content = await readProfiles(path);
  const { brokers, route, tls, tlsCa, tlsCert, tlsKey, tlsServerName } = options;
  const { user, passwordFile, tokenFile, authInsecure } = options;
  // A secret that was given in place of its file must not be stored.
  if (passwordFile !== undefined) await readSecret(passwordFile, "--password-file");
  if (tokenFile !== undefined) await readSecret(tokenFile, "--token-file");
  await registryOf(options);
  const { schemaRegistry, schemaRegistryAuthFile: authFile, schemaRegistryCa: ca } = options;
  const profile: Profile = {
    brokers,
    ...(route === undefined ? {} : { route }),
    ...(tls === undefined ? {} : { tls }),
    ...(tlsCa === undefined ? {} : { tlsCa: resolve(tlsCa) }),
    ...(tlsCert === undefined ? {} : { tlsCert: resolve(tlsCert) }),
    ...(tlsKey === undefined ? {} : { tlsKey: resolve(tlsKey) }),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    ...(user === undefined ? {} : { user }),
    ...(passwordFile === undefined ? {} : { passwordFile: resolve(passwordFile) }),
    ...(tokenFile === undefined ? {} : { tokenFile: resolve(tokenFile) }),
    ...(authInsecure === undefined ? {} : { authInsecure }),
    ...(schemaRegistry === undefined ? {} : { schemaRegistry }),
    ...(authFile === undefined ? {} : { schemaRegistryAuthFile: resolve(authFile) }),
    ...(ca === undefined ? {} : { schemaRegistryCa: resolve(ca) }),
  };
  const current = content.current ?? name;
  await writeProfiles(path, { current, profiles: new Map([...content.profiles, [name, profile]]) });
  context.output.line(`profile ${name}: ${brokers}${current === name ? ", used from now on" : ""}`);
}

/** Makes a profile the default, or removes the default without a name. */
export async function useProfile(name: string | undefined, context: CliContext): Promise<void> {
  const path = profilePath(process.env);
  const { profiles } = await readProfiles(path);
  // Throws for an unknown name.
  if (name !== undefined) profileNamed({ current: undefined, profiles }, name);
  await writeProfiles(path, { current: name, profiles });
  context.output.line(name === undefined ? "no profile is used" : `profile ${name} is used`);
}

/** Removes a profile. */
export async function removeProfile(
  name: string,
  options: DryRunFlag,
  context: CliContext,
): Promise<void> {
  const path = profilePath(process.env);
  const content = await readProfiles(path);
  // Throws for an unknown name.
  profileNamed(content, name);
  if (options.dryRun === true) {
    context.output.line(`would remove profile ${name}`);
    context.output.note(DRY_RUN_NOTE);
    return;
  }
  const profiles = new Map(content.profiles);
  profiles.delete(name);
  const current = content.current === name ? undefined : content.current;
  await writeProfiles(path, { current, profiles });
  context.output.line(`removed profile ${name}`);
}
