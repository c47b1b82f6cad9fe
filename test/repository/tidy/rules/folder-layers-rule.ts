import {
  importsOf,
  productionFiles,
  type SourceTree,
  type TextFile,
  type Violation,
} from "../../../kit/repository/source-tree.ts";

/** A package's folders, from the lowest layer up. Each may import those listed before it. */
type Layers = Readonly<Record<string, readonly string[]>>;

const SDK_LAYERS: Layers = {
  foundations: ["core", "ports", "runtime"],
  connection: ["connection", "grpc"],
  "producing and fetching": ["produce", "fetch", "tracing", "handlers", "admin", "access"],
  "groups and replays": ["replay", "groups"],
  features: ["states", "redrive", "queues", "streams", "views", "transactions", "projections"],
  "public classes": ["api", "http", "level", "opentelemetry", "postgres"],
};

const CLI_LAYERS: Layers = {
  foundations: ["output", "dev-cluster", "shared"],
  "access and safety": ["profile", "access", "safety"],
  data: ["records", "transaction", "stream", "queue", "group", "dlq"],
  administration: ["archive", "cluster", "restore", "topic", "apply"],
  tools: ["broker", "init", "http", "console", "import", "bench", "log", "completion"],
  development: ["orders", "history", "tour", "dev"],
};

/** The layers of a package, by the folder of its source. */
const FOLDER_LAYERS: Readonly<Record<string, Layers>> = {
  "packages/client/src/": SDK_LAYERS,
  "packages/cli/src/": CLI_LAYERS,
};

/** Imports between a package's folders point downwards, also lazy ones and those of types. */
export function checkFolderLayers(tree: SourceTree): readonly Violation[] {
  return Object.entries(FOLDER_LAYERS).flatMap(([root, layers]) => {
    const files = productionFiles(tree).filter(({ path }) => path.startsWith(root));
    if (files.length === 0) return [{ path: root, problem: "has layers, but no source files" }];
    const order = Object.values(layers).flat();
    return files.flatMap((file) => checkImports(file, root, order));
  });
}

function checkImports(file: TextFile, root: string, order: readonly string[]): Violation[] {
  const { path } = file;
  const from = folderOf(path, root);
  if (from === undefined) return [];
  if (!order.includes(from)) return [{ path, problem: `${from} has no layer in FOLDER_LAYERS` }];
  const allowed = order.slice(0, order.indexOf(from) + 1);
  return importsOf(file).flatMap(({ specifier, line }) => {
    if (!specifier.startsWith(".")) return [];
    const target = new URL(specifier, `file:///${path}`).pathname.slice(1);
    const to = folderOf(target, root) ?? target.replace(root, "");
    if (allowed.includes(to)) return [];
    const advice = "move what both need down, or let the lower folder declare an interface";
    return [{ path, line, problem: `${from} may not import ${to}, which is above it: ${advice}` }];
  });
}

function folderOf(path: string, root: string): string | undefined {
  const [folder, ...rest] = path.startsWith(root) ? path.slice(root.length).split("/") : [];
  return rest.length > 0 ? folder : undefined;
}
