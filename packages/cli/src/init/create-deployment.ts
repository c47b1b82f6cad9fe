import { randomBytes } from "node:crypto";
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError, machineClock } from "@stratalog/base";
import { readSecret } from "../shared/secret-input.ts";
import { createCa, issueCertificate, type KeyPair } from "./certificates.ts";
import { clusterScript } from "./cluster-script.ts";
import { composeFile, hostFile } from "./compose-file.ts";
import { ADMINISTRATOR, type Deployment, FILES, peerHosts } from "./deployment.ts";
import { type DeploymentDirectory, type DeploymentFile, MODE } from "./deployment-directory.ts";
import { newGatewayFiles } from "./gateway-files.ts";
import { settingsFile } from "./settings-file.ts";

/**
 * Each folder ignores its own secrets, so that a .gitignore of the user stays as it is. A tracked
 * certificate would reach other clones without its key.
 */
const IGNORED = { ca: "*", secrets: "*", broker: "tls.crt\ntls.key\nadmin.json\ns3-keys" };

/** Writes the files that a new deployment lacks. Resolves to the paths of those that it has kept. */
export async function createDeployment(
  directory: DeploymentDirectory,
  deployment: Deployment,
  extras: { readonly names: readonly string[]; readonly backupKeys: string | undefined },
): Promise<readonly string[]> {
  const hosts = deployment.kind === "hosts" ? deployment.hosts : [];
  const files: readonly DeploymentFile[] = [
    ...Object.entries(IGNORED).map(([folder, names]) => open(`${folder}/.gitignore`, `${names}\n`)),
    ...(await certificateFiles(directory, deployment, extras.names)),
    ...(await passwordFiles(directory)),
    ...(extras.backupKeys === undefined ? [] : [secret(FILES.backupKeys, extras.backupKeys)]),
    open(FILES.settings, settingsFile(deployment)),
    open(FILES.resources, resourcesFile(deployment)),
    ...hosts.map((host, index) => open(`hosts/${host}.env`, hostFile(index + 1, host))),
    { path: FILES.script, text: clusterScript(deployment.name, hosts), mode: MODE.program },
    // This file marks the deployment as complete, so it comes last.
    open(FILES.compose, composeFile(deployment)),
  ];
  const present = await Promise.all(files.map(({ path }) => directory.read(path)));
  await directory.write(files.filter((_, index) => present[index] === undefined));
  return files.filter((_, index) => present[index] !== undefined).map(({ path }) => path);
}

/** Reads the CA. Errors: INVALID_CONFIG when one of its files is missing. */
export async function readCa(directory: DeploymentDirectory): Promise<KeyPair> {
  const certificate = await directory.read(FILES.caCertificate);
  const key = await directory.read(FILES.caKey);
  if (certificate !== undefined && key !== undefined) return { certificate, key };
  const missing = `${directory.path}/${key === undefined ? FILES.caKey : FILES.caCertificate}`;
  const advice = `put that file back${key === undefined ? ", or use --new-ca if it is lost" : ""}`;
  throw new CodedError("INVALID_CONFIG", `a new certificate needs ${missing}: ${advice}`);
}

/** Creates a CA in place of one whose key is gone. The old CA stays trusted. */
export async function addCa(directory: DeploymentDirectory): Promise<void> {
  if ((await directory.read(FILES.caKey)) !== undefined) {
    const message = `${directory.path}/${FILES.caKey} exists: to replace that CA, move its key away first`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const trusted = await directory.read(FILES.trusted);
  if (trusted === undefined) {
    const message = `${directory.path}/${FILES.trusted} is missing: put that file back`;
    throw new CodedError("INVALID_CONFIG", message);
  }
  const ofClients = (await directory.read(FILES.caCertificate)) ?? trusted;
  const ofGateway = await directory.read(FILES.gatewayTrusted);
  const nowMs = machineClock.wallMs();
  // Some clients find a CA by its name alone, so the new one needs another name.
  const ca = await createCa(new Date(nowMs).toISOString(), nowMs);
  await directory.makePrivateFolder("ca");
  await directory.write([
    open("ca/.gitignore", `${IGNORED.ca}\n`),
    open(FILES.trusted, `${trusted.trimEnd()}\n${ca.certificate}`),
    open(FILES.caCertificate, `${ofClients.trimEnd()}\n${ca.certificate}`),
    ...(ofGateway === undefined
      ? []
      : [open(FILES.gatewayTrusted, `${ofGateway.trimEnd()}\n${ca.certificate}`)]),
    secret(FILES.caKey, ca.key),
  ]);
}

/** The files of the brokers' certificate. */
export function brokerKeyFiles({ certificate, key }: KeyPair): readonly DeploymentFile[] {
  return [secret(FILES.key, key), open(FILES.certificate, certificate)];
}

async function certificateFiles(
  directory: DeploymentDirectory,
  deployment: Deployment,
  moreNames: readonly string[],
): Promise<readonly DeploymentFile[]> {
  const nowMs = machineClock.wallMs();
  const hasCa = (await directory.read(FILES.caKey)) ?? (await directory.read(FILES.caCertificate));
  const ca = hasCa === undefined ? await createCa(deployment.name, nowMs) : await readCa(directory);
  const outside = deployment.kind === "machine" ? [deployment.address] : [];
  // Loopback is there for port forwards, and for tools on the brokers' machines.
  const names = [...peerHosts(deployment), ...outside, "localhost", "127.0.0.1", ...moreNames];
  return [
    secret(FILES.caKey, ca.key),
    open(FILES.caCertificate, ca.certificate),
    open(FILES.trusted, ca.certificate),
    ...brokerKeyFiles(await issueCertificate(ca, "broker", [...new Set(names)], nowMs)),
    ...(deployment.hasGateway ? await newGatewayFiles(ca, ca.certificate, names) : []),
  ];
}

async function passwordFiles(directory: DeploymentDirectory): Promise<readonly DeploymentFile[]> {
  const password =
    (await directory.read(FILES.adminPassword)) === undefined
      ? randomPassword()
      : await readSecret(`${directory.path}/${FILES.adminPassword}`, "the administrator");
  const admin = { name: ADMINISTRATOR, verifiers: await verifiersOf(password) };
  return [
    secret(FILES.adminPassword, `${password}\n`),
    secret(FILES.admin, `${JSON.stringify(admin, undefined, 2)}\n`),
    { path: FILES.examplePassword, text: `${randomPassword()}\n`, mode: MODE.group },
  ];
}

function randomPassword(): string {
  return randomBytes(16).toString("hex");
}

function open(path: string, text: string): DeploymentFile {
  return { path, text, mode: MODE.public };
}

function secret(path: string, text: string): DeploymentFile {
  return { path, text, mode: MODE.secret };
}

function resourcesFile(deployment: Deployment): string {
  return `# What the cluster contains. Replace these examples, then run: strata apply ${FILES.resources}
profile: ${JSON.stringify(deployment.name)} # the cluster that this file is meant for

topics:
  - { name: orders, partitions: 6, deletionProtection: true }

# To generate the password file of another user, run: ./cluster.sh password NAME
users:
  - name: shop
    passwordFile: ${FILES.examplePassword} # read only when the user is created
    grants:
      - { write: orders }
`;
}
