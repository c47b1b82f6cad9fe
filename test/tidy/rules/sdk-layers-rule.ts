import {
  importsOf,
  productionFiles,
  type SourceTree,
  type Violation,
} from "../../kit/repository/source-tree.ts";

const SDK = "packages/client/src/";

/** The folders of the SDK, from the lowest layer up. Each may import those listed before it. */
const SDK_LAYERS: Readonly<Record<string, readonly string[]>> = {
  foundations: ["core", "ports", "runtime"],
  connection: ["connection", "grpc"],
  "producing and fetching": ["produce", "fetch", "tracing", "handlers", "admin", "access"],
  "groups and replays": ["replay", "groups"],
  features: ["states", "queues", "streams", "views", "transactions", "projections"],
  "public classes": ["api", "level", "opentelemetry", "postgres"],
};

const ORDER = Object.values(SDK_LAYERS).flat();

/** Imports between the SDK's folders point downwards, also those of types. */
export function checkSdkLayers(tree: SourceTree): readonly Violation[] {
  return productionFiles(tree).flatMap((file) => {
    const { path } = file;
    const from = folderOf(path);
    if (from === undefined) return [];
    if (!ORDER.includes(from)) return [{ path, problem: `${from} has no layer in SDK_LAYERS` }];
    return importsOf(file).flatMap(({ specifier, line }) => {
      if (!specifier.startsWith(".")) return [];
      const to = folderOf(new URL(specifier, `file:///${path}`).pathname.slice(1)) ?? "index.ts";
      if (ORDER.slice(0, ORDER.indexOf(from) + 1).includes(to)) return [];
      const advice = "move what both need down, or let the lower folder declare an interface";
      return [
        { path, line, problem: `${from} may not import ${to}, which is above it: ${advice}` },
      ];
    });
  });
}

function folderOf(path: string): string | undefined {
  const [folder, ...rest] = path.startsWith(SDK) ? path.slice(SDK.length).split("/") : [];
  return rest.length > 0 ? folder : undefined;
}
