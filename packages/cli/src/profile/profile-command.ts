import type { Command } from "commander";
import { withAuthOptions } from "../shared/auth-options.ts";
import {
  type DryRunFlag,
  dryRunOption,
  type FormatOptions,
  routeOption,
  withOutputOption,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { addressList } from "../shared/option-parsers.ts";
import { withTlsOptions } from "../shared/tls-options.ts";
import { withRegistryOptions } from "../shared/schema-options.ts";
import type { ProfileOptions } from "./run-profile.ts";

/** Adds `strata profile`. */
export function addProfileCommand(program: Command, context: CliContext): void {
  const profile = program
    .command("profile")
    .summary("save connection settings under a name")
    .description(
      "Saves the addresses, TLS options and authentication options of clusters as named " +
        "profiles.",
    )
    .addHelpText(
      "after",
      `
Examples:
  strata profile add production --brokers log-1:9095,log-2:9095 --tls-ca ca.pem
  strata profile use production
  strata profile list`,
    );
  withOutputOption(profile.command("list"))
    .description("Lists profiles.")
    .addHelpText("after", "\nExamples:\n  strata profile list\n  strata profile list -o json")
    .action(async (options: FormatOptions) => {
      const { listProfiles } = await import("./run-profile.ts");
      await listProfiles(options, context);
    });
  addAdd(profile, context);
  profile
    .command("use [name]")
    .description("Sets the default profile. Without a name, it clears the default.")
    .addHelpText("after", "\nExamples:\n  strata profile use production\n  strata profile use")
    .action(async (name: string | undefined) => {
      const { useProfile } = await import("./run-profile.ts");
      await useProfile(name, context);
    });
  profile
    .command("remove <name>")
    .description("Removes a profile.")
    .addHelpText("after", "\nExamples:\n  strata profile remove staging")
    .addOption(dryRunOption())
    .action(async (name: string, options: DryRunFlag) => {
      const { removeProfile } = await import("./run-profile.ts");
      await removeProfile(name, options, context);
    });
}

function addAdd(profile: Command, context: CliContext): void {
  withRegistryOptions(withAuthOptions(withTlsOptions(profile.command("add <name>"))))
    .description("Adds or replaces a profile.")
    .requiredOption(
      "--brokers <list>",
      "broker addresses, as a comma-separated list of host:port",
      addressList,
    )
    .addOption(routeOption())
    .addHelpText(
      "after",
      `
Examples:
  strata profile add local --brokers 127.0.0.1:9105
  strata profile add production --brokers log-1:9095,log-2:9095 --tls-ca ca.pem

Profiles are stored in stratalog/profiles.json under XDG_CONFIG_HOME, or under ~/.config if that is
not set. A profile holds the paths of key, certificate, password and token files, not their
contents.`,
    )
    .action(async (name: string, options: ProfileOptions) => {
      const { addProfile } = await import("./run-profile.ts");
      await addProfile(name, options, context);
    });
}
