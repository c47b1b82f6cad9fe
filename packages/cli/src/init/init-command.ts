import { isIP } from "node:net";
import { type Command, InvalidArgumentError, Option } from "commander";
import type { CliContext } from "../shared/cli-context.ts";
import type { InitComposeOptions } from "./init-options.ts";

const EXAMPLES = `
Examples:
  strata init compose cluster                                  three brokers on this machine
  strata init compose cluster --hosts log-1,log-2,log-3        one broker on each host
  strata init compose cluster --hosts log-1,log-2,log-3,log-4  add a fourth host later
  strata init compose cluster --renew                          renew the brokers' certificate
  strata init compose cluster --backup s3://my-bucket/stratalog --backup-keys-file s3-keys`;

/** Adds `strata init`. */
export function addInitCommand(program: Command, context: CliContext): void {
  const defaultImage = `stratalog:${program.version()}`;
  program
    .command("init")
    .summary("write the files of a secure production cluster")
    .description("Writes the files of a secure production cluster.")
    .addHelpText("after", EXAMPLES)
    .command("compose")
    .summary("write a deployment for Docker Compose")
    .description(
      "Writes a Docker Compose deployment with TLS, access control and an administrator, and " +
        "saves a profile for it. The files are yours to edit: a second run keeps them and all " +
        "secrets, and only adds hosts, issues a new certificate, or writes a missing cluster.sh.",
    )
    .argument("<dir>", "the directory of the deployment", directory)
    .option(
      "--hosts <list>",
      "run one broker on each of these machines, separated by commas (default: three brokers on " +
        "this machine)",
      hostList,
    )
    .addOption(
      new Option(
        "--address <host>",
        "without --hosts: the name or address at which clients reach this machine (default: " +
          "127.0.0.1, which keeps other machines out)",
      )
        .argParser(host)
        .conflicts("hosts"),
    )
    .option(
      "--name <name>",
      "name of the profile and the Compose project (default: the directory's name)",
      projectName,
    )
    .option("--image <image>", `the container image (default: ${defaultImage})`, imageName)
    .option("--http", "also serve the HTTP API, with TLS, on port 9640")
    .option(
      "--cert-name <list>",
      "more names for the brokers' certificate, such as a load balancer's, separated by commas",
      hostList,
    )
    .option("--renew", "replace the certificates and keys of brokers and gateway, keeping the CA")
    .addOption(
      new Option(
        "--new-ca",
        "create a CA in place of one whose key is lost, and trust both",
      ).conflicts(["renew", "hosts", "address", "certName", "http"]),
    )
    .optionsGroup("Backup:")
    .option("--backup <url>", "back up continuously to this bucket: s3://bucket/prefix")
    .option("--backup-endpoint <url>", "URL of the S3-compatible store (default: Amazon S3)")
    .option("--backup-region <name>", "region of the bucket")
    .option(
      "--backup-keys-file <file>",
      "file with the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...",
    )
    .addOption(
      new Option("--backup-aws-role", "use the machines' AWS role instead of keys").conflicts(
        "backupKeysFile",
      ),
    )
    .addHelpText("after", EXAMPLES)
    .action(async (dir: string, options: InitComposeOptions, command: Command) => {
      const problem = backupProblem(options);
      if (problem !== undefined) command.error(`error: ${problem}`);
      const { runInitCompose } = await import("./run-init.ts");
      await runInitCompose(dir, { ...options, defaultImage }, context);
    });
}

function backupProblem(options: InitComposeOptions): string | undefined {
  const credentials = options.backupKeysFile ?? options.backupAwsRole;
  if (options.backup === undefined) {
    const detail = credentials ?? options.backupEndpoint ?? options.backupRegion;
    return detail === undefined ? undefined : "the --backup-* options need --backup";
  }
  if (!options.backup.startsWith("s3://")) return "write --backup as s3://bucket/prefix";
  return credentials === undefined
    ? "--backup needs --backup-keys-file or --backup-aws-role"
    : undefined;
}

function directory(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("It is empty.");
}

/** Hosts become file names, arguments of ssh and names in a certificate, so the rule is strict. */
function host(text: string): string {
  const name = text.trim().toLowerCase();
  const isAddress = isIP(name) !== 0 && /^[\da-f.:]+$/.test(name) && /[^0.:]/.test(name);
  const isName = /^(?:[a-z\d][a-z\d-]{0,62}\.)*(?!\d+$)[a-z\d][a-z\d-]{0,62}$/.test(name);
  if (isAddress || (isName && name.length <= 250)) return name;
  throw new InvalidArgumentError(
    `"${text}" is not a host name or IP address. Write it without a user, a scheme or a port.`,
  );
}

function hostList(text: string, previous: readonly string[] = []): readonly string[] {
  const hosts = [...previous, ...text.split(",").map(host)];
  const twice = hosts.find((each, index) => hosts.indexOf(each) !== index);
  if (twice === undefined) return hosts;
  throw new InvalidArgumentError(`It has ${twice} twice.`);
}

function projectName(text: string): string {
  if (/^[a-z\d][a-z\d_-]{0,62}$/.test(text)) return text;
  throw new InvalidArgumentError("Use lower-case letters, digits, - and _, as in production.");
}

function imageName(text: string): string {
  if (/^\w[\w.:/@-]*$/.test(text)) return text;
  throw new InvalidArgumentError("Write it as in registry.example.com/stratalog:TAG.");
}
