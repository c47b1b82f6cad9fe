import { basename, join, resolve } from "node:path";
import { CodedError, messageOf } from "@stratalog/base";
import { bracketed } from "../cluster/host-address.ts";
import { settingsYaml } from "../output/settings-yaml.ts";
import type { CliContext } from "../shared/cli-context.ts";
import type { Output } from "../output/output.ts";
import { shellArgument } from "../output/shell-argument.ts";
import { strataCommand } from "../output/strata-command.ts";
import { profilePath, readProfiles, writeProfiles } from "../shared/profile-file.ts";
import { backupKeys, backupSettings } from "./backup-settings.ts";
import { isSignedBy } from "./certificates.ts";
import { projectNameOf } from "./compose-file.ts";
import { createDeployment } from "./create-deployment.ts";
import {
  ADMINISTRATOR,
  type Deployment,
  FILES,
  GATEWAY,
  IMAGE_USER,
  PORTS,
  publicAddresses,
} from "./deployment.ts";
import { DeploymentDirectory } from "./deployment-directory.ts";
import type { InitComposeOptions } from "./init-options.ts";
import { checkHosts, updateDeployment } from "./update-deployment.ts";

type Options = InitComposeOptions & { readonly defaultImage: string };

const HOSTS_MIN = 3;
const UNTRUSTED_CERTIFICATE =
  `warning: the brokers would refuse each other's new certificate, because ${FILES.trusted} lacks ` +
  `its CA. If you use your own CA, replace ${FILES.certificate} and ${FILES.key} before you start.`;

/** Runs `strata init compose`. */
export async function runInitCompose(
  path: string,
  options: Options,
  { output }: CliContext,
): Promise<void> {
  const directory = new DeploymentDirectory(path);
  const files = (await directory.list(".")) ?? [];
  const compose = files.filter((file) => /^(?:docker-)?compose\.ya?ml$/.test(file));
  if (compose.length === 0) return create(directory, options, output);
  if (!compose.includes(FILES.compose) || (await directory.read(FILES.settings)) === undefined) {
    throw refusal(`${path} has a ${compose[0]} of another project: choose a new directory`);
  }
  await warnOfKeptFiles(directory, options, output);
  return updateDeployment(directory, options, output);
}

async function create(
  directory: DeploymentDirectory,
  options: Options,
  output: Output,
): Promise<void> {
  const { hosts, address = "127.0.0.1", image = options.defaultImage } = options;
  if (options.renew === true || options.newCa === true)
    throw refusal(`${directory.path} has no deployment to renew`);
  if (hosts !== undefined && hosts.length < HOSTS_MIN) {
    throw refusal(
      "--hosts needs at least three hosts, so that one can fail. For three brokers on this " +
        "machine, leave it out, and use --address if other machines must reach them",
    );
  }
  checkHosts(hosts ?? []);
  const hasGateway = options.http === true;
  const name = options.name ?? nameOf(directory.path);
  const common = { name, image, hasGateway, backup: await backupSettings(options) };
  const keys = await backupKeys(options.backupKeysFile);
  await checkNameIsFree(name, directory);

  await directory.makePrivateFolder("ca");
  const owners = {
    secrets: await directory.makePrivateFolder("secrets"),
    // Brokers run as the owner of their files, and should not run as root.
    broker: await directory.makePrivateFolder("broker", hosts === undefined ? IMAGE_USER : 0),
  };
  if (hasGateway) await directory.makePrivateFolder(GATEWAY, owners.broker.uid);
  const deployment: Deployment =
    hosts === undefined
      ? { ...common, kind: "machine", address, owners }
      : { ...common, kind: "hosts", hosts };
  const names = options.certName ?? [];
  const kept = await createDeployment(directory, deployment, { names, backupKeys: keys });
  const where = hosts === undefined ? "three brokers on this machine" : hosts.join(", ");
  output.line(`wrote a deployment for ${where} to ${directory.path}`);
  if (hasGateway) {
    const urls = (hosts ?? [address]).map((host) => `https://${bracketed(host)}:${PORTS.gateway}`);
    output.line(`HTTP API: ${urls.join(", ")}`);
  }
  if (kept.length > 0) output.note(`These files were there, and are unchanged: ${kept.join(", ")}`);
  if (kept.includes(FILES.trusted) && !kept.includes(FILES.certificate)) {
    const [certificate = "", trusted = ""] = await Promise.all(
      [FILES.certificate, FILES.trusted].map((path) => directory.read(path)),
    );
    if (!isSignedBy(certificate, trusted)) output.note(UNTRUSTED_CERTIFICATE);
  }
  const hasProfile = await saveProfile(directory, deployment, output);
  output.note(nextSteps(directory, deployment, hasProfile));
}

/** A directory's name as Compose would turn it into a project's. */
function nameOf(path: string): string {
  const name = basename(resolve(path)).toLowerCase();
  return name.replaceAll(/[^a-z\d_-]/g, "").replace(/^[_-]+/, "") || "stratalog";
}

/** Two deployments with one name would share a profile, and on one machine their volumes too. */
async function checkNameIsFree(name: string, directory: DeploymentDirectory): Promise<void> {
  if (losesProfiles()) return;
  const profile = (await readProfiles(profilePath(process.env))).profiles.get(name);
  if (profile === undefined || profile.tlsCa === resolve(directory.path, FILES.caCertificate))
    return;
  const message =
    `the profile ${name} belongs to another cluster: choose another --name, or run ` +
    `\`strata profile remove ${name}\``;
  throw new CodedError("INVALID_REQUEST", message, { details: { isTaken: true } });
}

/** In the image, the home directory goes away with the container. */
function losesProfiles(): boolean {
  return process.env["STRATALOG_IMAGE_DATA_DIR"] !== undefined && !process.env["XDG_CONFIG_HOME"];
}

/** Resolves to whether the profile was saved. If not, it tells the user how to add it. */
async function saveProfile(
  directory: DeploymentDirectory,
  deployment: Deployment,
  output: Output,
): Promise<boolean> {
  const { name } = deployment;
  const profile = {
    brokers: publicAddresses(deployment, PORTS.client).join(","),
    tlsCa: resolve(directory.path, FILES.caCertificate),
    user: ADMINISTRATOR,
    passwordFile: resolve(directory.path, FILES.adminPassword),
  };
  let reason = "it would be lost with this container";
  try {
    if (!losesProfiles()) {
      const path = profilePath(process.env);
      const { current = name, profiles } = await readProfiles(path);
      await writeProfiles(path, { current, profiles: new Map(profiles).set(name, profile) });
      output.line(
        `profile ${name}: ${profile.brokers}${current === name ? ", used from now on" : ""}`,
      );
      return true;
    }
  } catch (error) {
    reason = messageOf(error);
  }
  output.note(
    `No profile was saved: ${reason}. To add it, run this in the deployment's directory:\n` +
      `  strata profile add ${name} --brokers ${shellArgument(profile.brokers)} ` +
      `--tls-ca ${FILES.caCertificate} --user ${ADMINISTRATOR} --password-file ${FILES.adminPassword}`,
  );
  return false;
}

function nextSteps(
  { path }: DeploymentDirectory,
  deployment: Deployment,
  hasProfile: boolean,
): string {
  const isLocal = deployment.kind === "machine";
  const strata = strataCommand({ folder: resolve(path), path: process.env["PATH"] ?? "" });
  const steps = [
    ...(resolve(path) === resolve(".") ? [] : [`cd ${shellArgument(path)}`]),
    isLocal ? "docker compose up -d --wait" : `./${FILES.script} start`,
    isLocal && !hasProfile
      ? "docker compose run --rm --no-deps apply"
      : `${strata} apply ${FILES.resources} --profile ${deployment.name}`,
  ];
  return `
Put your topics and users into ${FILES.resources}, and then run:
${steps.map((step) => `  ${step}`).join("\n")}

\`${strata} console --profile ${deployment.name}\` opens the console. The password of ${ADMINISTRATOR} is in
${join(path, FILES.adminPassword)}. Keep a copy of this directory in a safe place.`;
}

/** A second run edits no file, so it says which options the files do not reflect. */
async function warnOfKeptFiles(
  directory: DeploymentDirectory,
  options: Options,
  output: Output,
): Promise<void> {
  const { name, image, address } = options;
  const compose = (await directory.read(FILES.compose)) ?? "";
  const settings = (await directory.read(FILES.settings)) ?? "";
  const warn = (flag: string, file: string, advice: string): void =>
    output.note(`warning: ${flag} does not change the existing ${file}. ${advice}`);
  if (name !== undefined && name !== projectNameOf(compose)) {
    warn("--name", FILES.compose, "A renamed project would start with empty volumes.");
  }
  if (image !== undefined && !compose.split(/["'\s]/).includes(image)) {
    warn("--image", FILES.compose, "Edit its line `image`.");
  }
  if (address !== undefined && !settings.split(/["'\s]/).includes(address)) {
    const advice = `Edit advertised.host there, and the ports and console URLs in ${FILES.compose}.`;
    warn("--address", FILES.settings, advice);
  }
  const lines = settingsYaml(await backupSettings(options)).split("\n");
  if (lines.some((line) => !settings.includes(line))) {
    warn("--backup", FILES.settings, `Add these lines to it:\n${lines.join("\n")}`);
  }
  const keys = await backupKeys(options.backupKeysFile);
  if (keys !== undefined && keys !== (await directory.read(FILES.backupKeys))) {
    output.note(
      `warning: --backup-keys-file applies only to a new deployment. Copy the file to ` +
        `${FILES.backupKeys}, with the owner and mode of ${FILES.key}.`,
    );
  }
}

function refusal(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
