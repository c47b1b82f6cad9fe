// Runs the rendered containers as processes. Pod N has the address 127.0.0.N.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { RELEASE } from "../../kit/outside/kubernetes/api-server.ts";
import { Programs } from "../../kit/outside/kubernetes/programs.ts";
import { DOMAIN, issueCertificate } from "../../kit/outside/kubernetes/secrets.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import type { LocalPod, Rendered } from "./rendered.ts";

export const PODS = [1, 2, 3];
const CHART_PORTS = ["9093", "9095", "9096", "9644"];
const POD_HOST = new RegExp(`${RELEASE}-(\\d|\\{id\\})\\.${DOMAIN}`, "g");
const CLIENT_HOST = /^listeners\.client\.advertised\.host: .*/gm;

/**
 * Three pods whose containers run as processes. With `isHidden` they advertise addresses
 * to clients at which nothing listens.
 */
export async function localPods(programs: Programs, { isHidden = false } = {}) {
  const ports = await freePorts(CHART_PORTS.length);
  const localPort = (port: string | number) => String(ports[CHART_PORTS.indexOf(String(port))]);
  const tls = await issueCertificate(
    programs,
    PODS.map((id) => `127.0.0.${id}`),
  );
  const podOf = (id: number): LocalPod => ({
    id,
    root: join(programs.directory, `pod-${id}`),
    secrets: { "stratalog-tls": tls, "stratalog-admin": { password: "a password" } },
    relocate: (text) =>
      text
        .replaceAll(CLIENT_HOST, (line) => (isHidden ? line.replace(POD_HOST, "127.0.1.$1") : line))
        .replaceAll(POD_HOST, "127.0.0.$1")
        .replaceAll("0.0.0.0", `127.0.0.${id}`)
        .replaceAll(/(?<=: ?)9\d{3}\b/g, localPort),
  });
  const running = new Map<number, Programs>();
  const variables: string[] = [];
  const kill = async (ids: readonly number[]): Promise<void> => {
    for (const id of ids) await running.get(id)?.[Symbol.asyncDispose]();
  };
  return {
    kill,
    tls,
    localPort,
    [Symbol.asyncDispose]: () => kill(PODS),
    init: async (chart: Rendered, id: number) =>
      await programs.run(["env", ...(await chart.prepare("initContainers", podOf(id)))]),
    async start(chart: Rendered, id: number): Promise<void> {
      const command = await chart.prepare("containers", podOf(id));
      if (variables.length === 0)
        variables.push(...command.slice(0, command.indexOf(process.execPath)));
      const pod = new Programs(podOf(id).root);
      running.set(id, pod);
      pod.serve("env", command);
    },
    async loseVolumes(ids: readonly number[]): Promise<void> {
      await kill(ids);
      for (const id of ids) await rm(join(podOf(id).root, "var"), { recursive: true, force: true });
    },
    /** Like `kubectl exec` in the first pod. */
    strata: (line: string, input?: string) =>
      programs.run(["env", ...variables, process.execPath, STRATA, ...line.split(" ")], input),
  };
}
