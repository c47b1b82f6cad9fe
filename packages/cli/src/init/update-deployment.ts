import { CodedError, machineClock } from "@stratalog/base";
import { isLocalOnly } from "../cluster/host-address.ts";
import type { Output } from "../output/output.ts";
import { isSignedBy, issueCertificate, namesOf } from "./certificates.ts";
import { clusterScript } from "./cluster-script.ts";
import { brokerIdOf, gatewayService, hostFile, projectNameOf } from "./compose-file.ts";
import { addCa, brokerKeyFiles, readCa } from "./create-deployment.ts";
import { FILES, GATEWAY } from "./deployment.ts";
import { type DeploymentDirectory, MODE } from "./deployment-directory.ts";
import { gatewayKeyFiles, hasOwnGatewayCertificate, newGatewayFiles } from "./gateway-files.ts";
import type { InitComposeOptions } from "./init-options.ts";

/**
 * Adds hosts, a gateway, a CA or a missing script, and issues certificates on request or for a new
 * name.
 */
export async function updateDeployment(
  directory: DeploymentDirectory,
  options: InitComposeOptions,
  output: Output,
): Promise<void> {
  const ids = await brokerIds(directory);
  const added = newHosts([...ids.keys()], options.hosts);
  const hasNewScript = await addMissingScript(directory, [...ids.keys()]);
  if (hasNewScript) output.line(`wrote ${FILES.script}`);
  if (options.newCa === true) {
    await addCa(directory);
    output.line(`created a CA, and added it to ${FILES.caCertificate} and ${FILES.trusted}`);
    output.note(
      `Run ./cluster.sh copy, and give every client the new ${FILES.caCertificate}. Only then use --renew.`,
    );
    return;
  }
  const current = await directory.read(FILES.certificate);
  if (current === undefined) {
    throw refusal(`${directory.path}/${FILES.certificate} is missing: put that file back`);
  }
  const named = namesOf(current);
  const address = options.address === undefined ? [] : [options.address];
  const given = [...added, ...address, ...(options.certName ?? [])];
  const isAsked = options.renew === true || given.some((name) => !named.includes(name));
  if (isAsked) await reissue(directory, [...new Set([...named, ...ids.keys(), ...given])], output);

  const firstId = Math.max(...ids.values()) + 1;
  await directory.write(
    added.map((host, index) => ({
      path: `hosts/${host}.env`,
      text: hostFile(firstId + index, host),
      mode: MODE.public,
    })),
  );
  for (const [index, host] of added.entries()) {
    output.line(`added ${host} as broker ${firstId + index}`);
  }
  const hosts = [...ids].toSorted(([, a], [, b]) => a - b).map(([host]) => host);
  const addsGateway =
    options.http === true && (await addGateway(directory, [...hosts, ...added], output));
  if (added.length > 0) output.note(`To start, run: ./cluster.sh start ${added.join(" ")}`);
  else if (isAsked && ids.size > 0) output.note("To send it to the hosts, run: ./cluster.sh copy");
  else if (isAsked) output.note("Running brokers load it within seconds, without a restart.");
  else if (!hasNewScript && !addsGateway) {
    output.line(`${directory.path} has a deployment already; nothing was changed`);
  }
}

/** Deleting the script is how an older deployment gets this release's. Resolves to whether it was missing. */
async function addMissingScript(
  directory: DeploymentDirectory,
  hosts: readonly string[],
): Promise<boolean> {
  const name = projectNameOf((await directory.read(FILES.compose)) ?? "");
  if (name === undefined || (await directory.read(FILES.script)) !== undefined) return false;
  await directory.write([
    { path: FILES.script, text: clusterScript(name, hosts), mode: MODE.program },
  ]);
  return true;
}

/**
 * Writes the gateway's missing files, and prints the service that compose.yaml lacks, because a
 * second run edits no file. Resolves to whether anything was missing.
 */
async function addGateway(
  directory: DeploymentDirectory,
  hosts: readonly string[],
  output: Output,
): Promise<boolean> {
  const textOf = async (path: string) => (await directory.read(path)) ?? "";
  const lacksFiles = (await directory.read(FILES.gatewayCertificate)) === undefined;
  const ca = lacksFiles ? await readCa(directory) : undefined;
  const brokers = await directory.makePrivateFolder("broker");
  const { uid } = await directory.makePrivateFolder(GATEWAY, brokers.uid);
  if (ca !== undefined) {
    const names = namesOf(await textOf(FILES.certificate));
    await directory.write(await newGatewayFiles(ca, await textOf(FILES.trusted), names));
    output.line(`wrote ${GATEWAY}/`);
  }
  const compose = await textOf(FILES.compose);
  if (new RegExp(`^ +${GATEWAY}:`, "m").test(compose)) return lacksFiles;
  const address = /^machine: ["']?([^"'\s]+)/m.exec(await textOf(FILES.settings))?.[1];
  const place = hosts.length > 0 ? { hosts } : { address: address ?? "127.0.0.1", uid };
  const steps = [
    `warning: --http does not change the existing ${FILES.compose}. Add this to its services:`,
    gatewayService(place),
    ...(compose.includes("&image")
      ? []
      : ["Write `&image` after `image:` in the broker's service."]),
    ...((await textOf(FILES.script)).includes(GATEWAY)
      ? []
      : [`Delete ${FILES.script}, and run this command again to get one that starts the gateway.`]),
    `Then run: ./${FILES.script} start`,
  ];
  output.note(steps.join("\n"));
  return true;
}

async function reissue(
  directory: DeploymentDirectory,
  names: readonly string[],
  output: Output,
): Promise<void> {
  const ca = await readCa(directory);
  const issued = await issueCertificate(ca, "broker", names, machineClock.wallMs());
  if (!isSignedBy(issued.certificate, (await directory.read(FILES.trusted)) ?? "")) {
    throw refusal(
      `the brokers would refuse each other's new certificate, because ${FILES.trusted} lacks ` +
        `the CA of ${FILES.caKey}`,
    );
  }
  const hasGateway = await hasOwnGatewayCertificate(directory);
  const ofGateway = hasGateway ? await gatewayKeyFiles(ca, names) : [];
  await directory.write([...brokerKeyFiles(issued), ...ofGateway]);
  const date = issued.expires.toISOString().slice(0, "YYYY-MM-DD".length);
  output.line(`issued a certificate for ${names.join(", ")}, valid until ${date}`);
  if (hasGateway) output.line(`issued one for ${GATEWAY} too`);
  if (issued.endsWithCa) output.note("warning: the CA expires on that day too, so replace it");
}

/** The broker id of each host; none for a deployment on one machine. */
async function brokerIds(directory: DeploymentDirectory): Promise<ReadonlyMap<string, number>> {
  const ids = new Map<string, number>();
  for (const file of (await directory.list("hosts")) ?? []) {
    if (!file.endsWith(".env") || file.startsWith(".")) continue;
    const id = brokerIdOf((await directory.read(`hosts/${file}`)) ?? "");
    if (id === undefined) throw refusal(`${directory.path}/hosts/${file} has no line BROKER_ID=`);
    ids.set(file.slice(0, -".env".length), id);
  }
  return ids;
}

function newHosts(
  known: readonly string[],
  listed: readonly string[] | undefined,
): readonly string[] {
  if (listed === undefined) return [];
  if (known.length === 0) {
    throw refusal(
      "this deployment is for one machine, and cannot get hosts: use a new directory, or " +
        'follow "Moving a cluster" in the manual to keep its data',
    );
  }
  const left = known.filter((host) => !listed.includes(host));
  if (left.length > 0) {
    throw refusal(
      `--hosts lacks ${left.join(", ")}: list the present hosts too, even a lost one. ` +
        "To replace a host, first add the new one and start it. Then decommission the old " +
        "broker, and delete its file in hosts/",
    );
  }
  checkHosts(listed);
  return listed.filter((host) => !known.includes(host));
}

/** Errors: INVALID_REQUEST when the hosts cannot all reach each other. */
export function checkHosts(hosts: readonly string[]): void {
  const local = hosts.find(isLocalOnly);
  if (local === undefined || hosts.every(isLocalOnly)) return;
  throw refusal(`the other hosts cannot reach ${local}: use that machine's name or address`);
}

function refusal(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
