/**
 * Writes src/gen from proto/stratalog/v1: types for the compiler, and the declarations for the
 * runtime, so that the built package needs no .proto file. Run with `node scripts/generate.ts`;
 * a test checks the output.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";
import { parseProto } from "./proto-declarations.ts";
import { type ProtoFile, renderTypes } from "./render-types.ts";

const PROTO_ROOT = join(import.meta.dirname, "../../../../proto");
const PROTO_DIRECTORY = "stratalog/v1";
const OUTPUT_DIRECTORY = join(import.meta.dirname, "../src/gen");

/** The parsed .proto files, by name. */
export function readProtoFiles(): ProtoFile[] {
  const directory = join(PROTO_ROOT, PROTO_DIRECTORY);
  const names = readdirSync(directory).filter((name) => name.endsWith(".proto"));
  return names
    .toSorted((a, b) => (a < b ? -1 : 1))
    .map((name) => ({
      name: name.slice(0, -".proto".length),
      declarations: parseProto(readFileSync(join(directory, name), "utf8")),
    }));
}

/** The files of src/gen: name to text. */
export function generate(): Map<string, string> {
  const files = readProtoFiles();
  const output = new Map<string, string>();
  for (const [name, text] of renderTypes(files)) output.set(`${name}.ts`, text);
  output.set("declarations.ts", renderDeclarations(files.map((file) => file.name)));
  return output;
}

/** The protobufjs 7 inside `@grpc/proto-loader` reads the declarations, and needs no `protoName`. */
function withoutProtoName(key: string, value: unknown): unknown {
  return key === "protoName" && typeof value === "string" ? undefined : value;
}

function renderDeclarations(names: readonly string[]): string {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, path) => join(PROTO_ROOT, path);
  root.loadSync(names.map((name) => `${PROTO_DIRECTORY}/${name}.proto`));
  const { options, nestedArray } = root.define(PROTO_DIRECTORY.split("/"));
  return [
    "// Generated from proto/stratalog/v1 by scripts/generate.ts. Do not edit; a test compares.",
    'import type { Declaration } from "../declaration.ts";',
    "",
    `export const FILE_OPTIONS = ${JSON.stringify(options)};`,
    "",
    "/** The messages, enums and services of all our files, by name. */",
    "export const DECLARATIONS: Readonly<Record<string, Declaration>> = {",
    ...nestedArray.map(
      (one) => `  ${one.name}: ${JSON.stringify(one.toJSON(), withoutProtoName)},`,
    ),
    "};",
    "",
  ].join("\n");
}

if (import.meta.main) {
  for (const [name, text] of generate()) writeFileSync(join(OUTPUT_DIRECTORY, name), text);
}
