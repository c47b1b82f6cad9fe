import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { repositoryRoot } from "../../kit/skips.ts";

/** A service as far as tests look at it. */
export interface ComposeService {
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly command?: string | readonly string[];
  readonly profiles?: readonly string[];
  readonly image?: string;
  readonly build?: object;
  readonly pull_policy?: string;
  readonly healthcheck?: { readonly test: string | readonly string[] };
}

/** Services by name, of one file. */
type Services = Readonly<Record<string, ComposeService>>;

/**
 * Reads files as `docker compose -f FIRST -f SECOND` does, with the defaults of all variables: a
 * later file adds to a service, and mounts that have the same place replace each other.
 */
export function composeServices(...paths: readonly string[]): Services {
  const merged: Record<string, ComposeService> = {};
  for (const path of paths) {
    const text = readFileSync(join(repositoryRoot, path), "utf8");
    const filled = text.replaceAll(/\$\{\w+:-([^}]*)\}/g, "$1");
    // The files are ours; the tests look at what they use of them.
    const { services } = parse(filled, { merge: true }) as { readonly services: Services };
    for (const [name, service] of Object.entries(services)) {
      const { environment, ports = [], volumes = [] } = merged[name] ?? {};
      merged[name] = {
        ...merged[name],
        ...service,
        environment: { ...environment, ...service.environment },
        ports: [...ports, ...(service.ports ?? [])],
        volumes: [...new Map([...volumes, ...(service.volumes ?? [])].map(byPlace)).values()],
      };
    }
  }
  return merged;
}

/** A mount with the place in the container that it takes. */
function byPlace(mount: string): readonly [place: string, mount: string] {
  return [mount.split(":")[1] ?? "", mount];
}

/** The variables that the Dockerfile sets. */
export function imageVariables(): Record<string, string> {
  const text = readFileSync(join(repositoryRoot, "cluster/Dockerfile"), "utf8");
  const lines = text.replaceAll("\\\n", " ").match(/(?<=^ENV ).*/gm) ?? [];
  return Object.fromEntries(lines.flatMap((line) => line.split(/ +/).map((one) => one.split("="))));
}
