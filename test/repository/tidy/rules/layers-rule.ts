import { basename, relative } from "node:path/posix";
import { npmNameOf } from "../layers.ts";
import {
  importsOf,
  isManifest,
  type SourceTree,
  typescriptFiles,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** Entries beside a package's own and its `/testing`. */
const OTHER_ENTRIES = [
  // Browsers cannot load the rest of that package.
  "@stratalog/access/permissions",
  "@stratalog/access/scram-client",
  // The SDK does not ship these.
  "@stratalog/client/internal",
  // A broker without an archive must not load these.
  "@stratalog/object-store/adapters",
  // A broker must not load the decoders, and a browser cannot load this.
  "@stratalog/schemas/http",
];

type Layers = Readonly<Record<string, readonly string[]>>;

interface Manifest {
  readonly name?: string;
  readonly private?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/**
 * Each package's manifest, project references and imports must equal its row of the layer table;
 * no cycles.
 */
export function checkLayers(tree: SourceTree, layers: Layers): readonly Violation[] {
  return [
    ...checkRows(layers),
    ...checkListed(tree, layers),
    ...Object.entries(layers).flatMap(([folder, row]) => checkManifest(tree, folder, row)),
    ...Object.keys(layers).flatMap((folder) => checkReferences(tree, folder, layers)),
    ...checkImports(tree, layers),
  ];
}

/**
 * Imports point only downwards, between the layers and within each. The table begins with the
 * lowest layer, so a row may name only earlier rows, and the rows of a layer must be adjacent.
 */
function checkRows(layers: Layers): readonly Violation[] {
  const folders = Object.keys(layers);
  const layerOf = (folder = ""): string | undefined => folder.split("/")[0];
  const problems = folders.flatMap((folder, index) => {
    const earlier = folders.slice(0, index);
    const upwards = (layers[folder] ?? [])
      .filter((name) => !earlier.some((other) => basename(other) === name))
      .map((name) => `${folder} -> ${name}: a row may only name packages above it`);
    const lastOfLayer = earlier.findLastIndex((other) => layerOf(other) === layerOf(folder));
    const isApart = lastOfLayer >= 0 && lastOfLayer < index - 1;
    return isApart ? [...upwards, `${folder} is apart from the other rows of its layer`] : upwards;
  });
  return problems.map((problem) => ({ path: "scripts/layers.json", problem }));
}

/** A package without a row would escape all other checks. */
function checkListed(tree: SourceTree, layers: Layers): readonly Violation[] {
  return tree.files
    .filter(({ path }) => isManifest(path) && folderOf(path, layers) === undefined)
    .map(({ path }) => ({ path, problem: "add a row for this package to scripts/layers.json" }));
}

/** The row of the package that has this path. */
function folderOf(path: string, layers: Layers): string | undefined {
  return Object.keys(layers).find((folder) => path.startsWith(`packages/${folder}/`));
}

function checkManifest(
  tree: SourceTree,
  folder: string,
  row: readonly string[],
): readonly Violation[] {
  const path = `packages/${folder}/package.json`;
  const file = tree.files.find((candidate) => candidate.path === path);
  if (file === undefined) return [{ path, problem: "missing: the layer table has this package" }];
  const manifest = JSON.parse(file.text) as Manifest;
  const violations: Violation[] = [];
  if (manifest.name !== npmNameOf(folder)) {
    violations.push({ path, problem: `name must be ${npmNameOf(folder)}` });
  }
  // What users install has our other packages inside of it: the release rule looks at its manifest.
  if (manifest.private !== true) return violations;
  const declared = Object.entries(manifest.dependencies ?? {})
    .filter(([, version]) => version.startsWith("workspace:"))
    .map(([dependency]) => dependency);
  const wanted = row.map(npmNameOf);
  for (const dependency of declared.filter((entry) => !wanted.includes(entry))) {
    violations.push({
      path,
      problem: `depends on ${dependency}, which its layer row does not list`,
    });
  }
  for (const dependency of wanted.filter((entry) => !declared.includes(entry))) {
    violations.push({
      path,
      problem: `does not depend on ${dependency}, which its layer row lists`,
    });
  }
  const loose = {
    ...manifest.dependencies,
    ...manifest.optionalDependencies,
    ...manifest.devDependencies,
  };
  for (const [dependency, version] of Object.entries(loose)) {
    if (version !== "catalog:" && !version.startsWith("workspace:")) {
      violations.push({ path, problem: `${dependency} must take its version from the catalog` });
    }
  }
  return violations;
}

function checkReferences(tree: SourceTree, folder: string, layers: Layers): readonly Violation[] {
  const path = `packages/${folder}/tsconfig.json`;
  const file = tree.files.find((candidate) => candidate.path === path);
  if (file === undefined) return [{ path, problem: "missing" }];
  const { references = [] } = JSON.parse(file.text) as { references?: readonly { path: string }[] };
  const found = references
    .map((reference) => reference.path)
    .filter((entry) => entry.startsWith("../"));
  const wanted = Object.keys(layers)
    .filter((other) => layers[folder]?.includes(basename(other)))
    .map((other) => relative(folder, other));
  if (found.toSorted().join() === wanted.toSorted().join()) return [];
  return [{ path, problem: `references must be ${wanted.join(", ") || "none"}` }];
}

function checkImports(tree: SourceTree, layers: Layers): readonly Violation[] {
  const npmNames = new Map(Object.keys(layers).map((folder) => [npmNameOf(folder), folder]));
  return typescriptFiles(tree).flatMap((file) => {
    const from = folderOf(file.path, layers);
    if (from === undefined) return [];
    return importsOf(file).flatMap(({ specifier, line }) => {
      if (specifier.startsWith(".")) return checkRelative(file.path, specifier, line, layers);
      const root = specifier.startsWith("@")
        ? specifier.split("/").slice(0, 2).join("/")
        : specifier.split("/")[0];
      const target = npmNames.get(root ?? "");
      if (target === undefined || target === from) return [];
      const rest = specifier.slice((root ?? "").length);
      if (rest !== "" && rest !== "/testing" && !OTHER_ENTRIES.includes(specifier)) {
        return [
          {
            path: file.path,
            line,
            problem: `${specifier}: import packages by name or their /testing door`,
          },
        ];
      }
      if ((layers[from] ?? []).includes(basename(target))) return [];
      return [{ path: file.path, line, problem: `${from} may not import ${target}` }];
    });
  });
}

function checkRelative(
  path: string,
  specifier: string,
  line: number,
  layers: Layers,
): readonly Violation[] {
  const resolved = new URL(specifier, `file:///${path}`).pathname.slice(1);
  const isOwn = folderOf(resolved, layers) === folderOf(path, layers);
  if (isOwn || !resolved.startsWith("packages/")) return [];
  return [{ path, line, problem: `${specifier} reaches into another package; import it by name` }];
}
