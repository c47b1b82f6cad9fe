import { type LoadedFile, refusalOf } from "@stratalog/cluster-file";
import type { ConnectionOptions } from "../shared/client-command.ts";
import { clusterAddresses } from "../shared/cluster-address.ts";
import { refuseOtherVariable } from "../shared/cluster-choice.ts";
import type { Output } from "../output/output.ts";
import { profileNamed, profilePath, readProfiles } from "../shared/profile-file.ts";

/**
 * The options with the file's `profile` in place of the default one. Errors: INVALID_CONFIG if that
 * profile is needed and missing, or if the options name the profile of another cluster.
 */
export async function withIntendedProfile<Options extends ConnectionOptions>(
  options: Options,
  file: LoadedFile,
  output: Output,
): Promise<Options> {
  if (file.content.profile === undefined) return options;
  const { value: name, line } = file.content.profile;
  const meant = `the file is meant for the profile ${name}`;
  const refusal = (rest: string): Error =>
    refusalOf(file.name, [{ line, code: "INVALID_CONFIG", message: `${meant}, ${rest}` }]);
  const { brokers, profile } = options;
  const saved = await readProfiles(profilePath(process.env)).catch((error: unknown) => {
    if (brokers === undefined) throw error;
    // A container's user may be unable to read its home directory.
    return { current: undefined, profiles: new Map<string, never>() };
  });
  const intended = saved.profiles.get(name);
  const chosen = brokers ?? (profile && profileNamed(saved, profile).brokers);
  if (chosen === undefined) {
    if (intended !== undefined) return { ...options, profile: name };
    throw refusal("which does not exist: add it with `strata profile add`, or pass --brokers");
  }
  // A deployment's container has addresses and no profiles.
  if (intended === undefined && profile === undefined) return options;
  if (intended !== undefined) {
    const addresses = await clusterAddresses(intended.brokers);
    const selected = await clusterAddresses(chosen);
    if (selected.some((each) => addresses.includes(each))) return options;
    if (options.hasBrokersVariable === true) refuseOtherVariable(selected, name, addresses);
    if (brokers === undefined) {
      throw refusal(`but ${profile} is selected: pass --profile ${name}, or change this line`);
    }
  }
  // One cluster can have several addresses and names, so this may be right.
  output.note(`${file.name}:${line}: warning: ${meant}, but ${brokers ?? profile} is selected`);
  return options;
}
