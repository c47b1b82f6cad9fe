import type { ConnectOptions, Stratalog } from "@stratalog/client";
import { type Command, Option } from "commander";
import { type AuthOptions, withAuthOptions } from "./auth-options.ts";
import type { CliContext } from "./cli-context.ts";
import { clientWarnings } from "../output/client-warnings.ts";
import { clusterAddresses } from "./cluster-address.ts";
import { refuseAmbiguousCluster, refuseOtherVariable } from "./cluster-choice.ts";
import { duration } from "./option-parsers.ts";
import type { RegistryOptions } from "./schema-options.ts";
import { CLUSTER_GROUP, followTls, type TlsOptions, withTlsOptions } from "./tls-options.ts";
import { ClusterNotice } from "./cluster-notice.ts";

/** Options of every command that connects to a cluster. */
export interface ConnectionOptions extends TlsOptions, AuthOptions, RegistryOptions {
  readonly brokers?: string;
  /** Name of the saved profile that supplies the options that are not given. */
  readonly profile?: string;
  /** In milliseconds. */
  readonly requestTimeout?: number;
  readonly route?: ConnectOptions["route"];
  /** Only commands that read records have it. */
  readonly rack?: string;
  /** Only commands that were declared with `destructive` have it. */
  readonly notice?: ClusterNotice;
  /** Whether the command may change the cluster. The program sets it before every action. */
  readonly mayChange?: boolean;
  /** Whether `brokers` comes from STRATALOG_BROKERS. The program sets this too. */
  readonly hasBrokersVariable?: boolean;
  /** Replaces the credentials of the flags, the variables and the profile. */
  readonly auth?: ConnectOptions["auth"];
  /** Replaces `clientWarnings`. */
  readonly logger?: ConnectOptions["logger"];
}

/** Options of every command that prints a table or JSON. */
export interface FormatOptions extends ConnectionOptions {
  readonly output: "table" | "json";
}

/** The flag `--route`. It has no default, which would override the profile. */
export function routeOption(): Option {
  const help =
    "reach each broker only at its advertised address (direct), only through --brokers (entry), " +
    "or directly where that works (auto, the default)";
  return new Option("--route <route>", help).choices(["auto", "direct", "entry"]);
}

/** The flags that select a cluster. */
export function addressOptions(): readonly Option[] {
  return [
    new Option("--brokers <list>", "broker addresses, as a comma-separated list of host:port"),
    new Option("--profile <name>", "connect with this profile (see `strata profile list`)"),
  ];
}

/** Adds the flags that say where the cluster is, and those for TLS and authentication. */
export function withClusterOption(command: Command): Command {
  const options = [
    ...addressOptions(),
    new Option(
      "--request-timeout <duration>",
      "how long a request may take, including the wait for a cluster that is not up yet",
    ).argParser(duration(300_000)),
    routeOption(),
  ];
  for (const option of options) command.addOption(option.helpGroup(CLUSTER_GROUP));
  return withAuthOptions(withTlsOptions(command));
}

/** Adds `-o` and its short form `--json`. */
export function withOutputOption(command: Command): Command {
  const format = new Option("-o, --output <format>", "output format");
  const json = new Option("--json", "same as -o json").implies({ output: "json" });
  return command.addOption(format.choices(["table", "json"]).default("table")).addOption(json);
}

/** Adds the connection flags and `-o`. */
export function withFormatOptions(command: Command): Command {
  return withOutputOption(withClusterOption(command));
}

/** Declares that a command deletes or revokes something, so that it names its cluster. */
export function destructive(command: Command, { output }: CliContext): Command {
  return command.setOptionValue("notice", new ClusterNotice(output)).hook("preAction", async () => {
    // The request for --yes names the cluster too. A wrong profile is reported on connecting.
    const selected = await selectedCluster(command.opts()).catch(() => undefined);
    command.showHelpAfterError(selected?.label ?? false);
  });
}

/** The cluster that the options select, and a line that names it. */
export async function selectedCluster(options: ConnectionOptions): Promise<{
  readonly profile: ConnectionOptions;
  readonly brokers: string[];
  readonly label: string;
}> {
  const profile = await profileFor(options);
  const brokers = await clusterAddresses(options.brokers ?? profile.brokers);
  if (options.hasBrokersVariable === true && profile.profile !== undefined)
    refuseOtherVariable(brokers, profile.profile, await clusterAddresses(profile.brokers));
  const isByDefault = options.profile === undefined;
  if (options.mayChange === true && isByDefault && profile.profile !== undefined)
    await refuseAmbiguousCluster(profile.profile, brokers);
  const name = profile.profile === undefined ? "" : `profile ${profile.profile} at `;
  return { profile, brokers, label: `cluster: ${name}${brokers.join(",")}` };
}

/** Runs an action with a client of the cluster, and closes the client afterwards. */
export async function useClient<T>(
  options: ConnectionOptions,
  action: (client: Stratalog) => Promise<T>,
  clientId = "strata",
): Promise<T> {
  const { profile, brokers, label } = await selectedCluster(options);
  const cluster = { ...profile, ...options };
  const { connect } = await import("@stratalog/client");
  const tls = await followTls(cluster);
  const { readAuth } = await import("./read-auth.ts");
  const auth = options.auth ?? (await readAuth(options, process.env, profile));
  const { requestTimeout: requestTimeoutMs, logger = clientWarnings } = options;
  const client = connect({
    brokers,
    clientId,
    rack: options.rack,
    route: cluster.route,
    logger,
    ...(requestTimeoutMs !== undefined && { requestTimeoutMs }),
    ...(tls && { tls }),
    ...(auth && { auth }),
  });
  try {
    return await (options.notice?.around(label, () => action(client)) ?? action(client));
  } finally {
    await client.close();
  }
}

/**
 * The options of the named profile, else of the default one. With `--brokers` the default profile
 * is ignored: its certificates and tokens must not go to another cluster.
 */
export async function profileFor(options: ConnectionOptions): Promise<ConnectionOptions> {
  if (options.profile === undefined && options.brokers !== undefined) return {};
  const { profileNamed, profilePath, readProfiles } = await import("./profile-file.ts");
  const content = await readProfiles(profilePath(process.env));
  const name = options.profile ?? content.current;
  return name === undefined ? {} : { ...profileNamed(content, name), profile: name };
}

/** Options of every command that has `--dry-run`. */
export interface DryRunFlag {
  readonly dryRun?: boolean;
}

/** The last line of a command that ran with `--dry-run`. */
export const DRY_RUN_NOTE = "dry run: nothing was changed";

/** The flag `--dry-run`. */
export function dryRunOption(): Option {
  return new Option("--dry-run", "show what would happen without changing anything");
}

/** Options of a command whose change may lose records. */
export interface LossOptions extends ConnectionOptions, DryRunFlag {
  readonly yes?: boolean;
}

/** The flag `--yes` of such a command. */
export function acceptLossOption(): Option {
  return new Option("--yes", "accept a loss of records without being asked");
}

/** A subcommand that deletes an object after `--yes`, or checks the deletion with `--dry-run`. */
export interface Deletion<Options> {
  /** Name of the argument, as in "topic". */
  readonly what: string;
  readonly description: string;
  /** What the deletion loses besides the object. */
  readonly loss: string;
  readonly example: string;
  readonly run: (
    client: Stratalog,
    name: string,
    call: { readonly signal: AbortSignal; readonly dryRun: boolean },
    options: Options,
  ) => Promise<void>;
}

/** Adds `delete` to a command, and returns it. */
export function addDeletion<Options extends ConnectionOptions>(
  parent: Command,
  context: CliContext,
  deletion: Deletion<Options>,
): Command {
  const { what, description, loss, example, run } = deletion;
  return withClusterOption(destructive(parent.command(`delete <${what}>`), context))
    .description(description)
    .option("--yes", "confirm the deletion")
    .addOption(dryRunOption())
    .addHelpText("after", `\nExamples:\n  ${example} --yes`)
    .action(
      async (
        name: string,
        options: Options & DryRunFlag & { readonly yes?: boolean },
        command: Command,
      ) => {
        const dryRun = options.dryRun === true;
        if (options.yes !== true && !dryRun) {
          command.error(`error: this deletes ${name} and ${loss}; confirm with --yes`);
        }
        await useClient(options, (client) =>
          run(client, name, { signal: context.signal, dryRun }, options),
        );
        context.output.line(dryRun ? `would delete ${name} and ${loss}` : `deleted ${name}`);
        if (dryRun) context.output.note(DRY_RUN_NOTE);
      },
    );
}

/** A result as JSON and as a table. */
export interface CommandOutput {
  /** For `-o json`. */
  readonly json: unknown;
  readonly headings: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
}

/**
 * Prints a result in the chosen format. Large integers are strings in JSON, so that no parser
 * rounds them.
 */
export async function printOutput(
  context: CliContext,
  options: FormatOptions,
  result: CommandOutput,
): Promise<void> {
  if (options.output === "json") {
    const exact = (_key: string, value: unknown): unknown =>
      typeof value === "bigint" ? value.toString() : value;
    context.output.line(JSON.stringify(result.json, exact, 2));
    return;
  }
  const { formatTable } = await import("../output/table.ts");
  context.output.line(formatTable(result.headings, result.rows));
}
