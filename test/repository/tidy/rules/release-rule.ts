import {
  isManifest,
  type SourceTree,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

interface Manifest {
  readonly private?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/**
 * Manifests that npm reads as they stand: those of the packages that users install, and the root's,
 * for an installation by the repository's git address. Their versions are the catalog's, and the
 * root has what the packages need.
 */
export function checkRelease(tree: SourceTree): readonly Violation[] {
  const workspace = tree.files.find(({ path }) => path === "pnpm-workspace.yaml");
  const catalog = new Map(
    [...(workspace?.text ?? "").matchAll(/^ {2}"?([@\w/.-]+)"?: (\d.*)$/gm)].map(
      ([, name = "", version = ""]) => [name, version],
    ),
  );
  const released = tree.files
    .filter(({ path }) => isManifest(path))
    .map(({ path, text }) => ({ path, manifest: JSON.parse(text) as Manifest }))
    .filter(({ manifest }) => manifest.private !== true);
  const root = tree.files.find(({ path }) => path === "package.json");
  const atRoot = dependenciesOf(JSON.parse(root?.text ?? "{}") as Manifest);
  return released.flatMap(({ path, manifest }) =>
    Object.entries(dependenciesOf(manifest)).flatMap(([name, version]) => {
      const wanted = catalog.get(name);
      if (version !== wanted) {
        const problem = `${name} is ${version}, and ${wanted} in the catalog; or it is no package for users: "private"`;
        return [{ path, problem }];
      }
      if (atRoot[name] === version) return [];
      return [{ path: "package.json", problem: `${name} must be ${version}, as in ${path}` }];
    }),
  );
}

function dependenciesOf(manifest: Manifest): Readonly<Record<string, string>> {
  return { ...manifest.dependencies, ...manifest.optionalDependencies };
}
