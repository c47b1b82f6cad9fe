// How rolldown builds the pages: four scripts, one style sheet, and the files of `src/static`.
import { cpSync, readdirSync, readFileSync } from "node:fs";

const source = `${import.meta.dirname}/src`;
/** In the order of the cascade. */
const STYLES = [
  "tokens",
  "elements",
  "shell",
  "components",
  "cluster",
  "records",
  "queues",
  "access",
];
/** A script of its own, which the page loads at a login by password. */
const SCRAM = "@stratalog/access/scram-client";
/** Another, which the worker loads at the first record with a schema. */
const DECODERS = "./schema-decoders.ts";

const assets = {
  name: "console-assets",
  generateBundle() {
    const emit = (fileName, content) => this.emitFile({ type: "asset", fileName, source: content });
    const read = (path) => readFileSync(`${source}/${path}`, "utf8");
    emit("console.css", STYLES.map((name) => read(`styles/${name}.css`)).join("\n"));
    for (const name of readdirSync(`${source}/static`)) emit(name, read(`static/${name}`));
    const licenses = ["preact", "fzstd"].map(
      (name) => `${name}\n\n${read(`../node_modules/${name}/LICENSE`)}`,
    );
    emit("LICENSES.txt", [...licenses, ...decoderLicenses()].join("\n\n"));
  },
};

/** Buf's package has no file of its licenses: they head its modules. */
function decoderLicenses() {
  const read = (path) =>
    readFileSync(`${source}/../../../formats/schemas/node_modules/${path}`, "utf8");
  const head = (path) => /^(?:\/\/.*\n)+/.exec(read(`@bufbuild/protobuf/dist/esm/${path}`))[0];
  return [`@bufbuild/protobuf\n\n${head("index.js")}\n${head("wire/varint.js")}`];
}

/** The worker would otherwise get the decoders as a chunk, which shares its modules. */
const withoutDecoders = {
  name: "without-decoders",
  resolveId: (id) =>
    id === DECODERS ? { id: "./schema-decoders.js", external: "absolute" } : null,
};

/** The pages take pure parts of packages that also have parts for Node, which must all fall away. */
const browserOnly = {
  name: "browser-only",
  renderChunk(_code, { imports, fileName }) {
    if (imports.length > 0) this.error(`${fileName} needs ${imports.join(", ")}`);
  },
};

/** Builds the pages in the first folder, and copies them to the others. */
export function consoleBuilds([dir, ...others]) {
  const copies = {
    name: "console-copies",
    writeBundle() {
      for (const other of others) cpSync(dir, other, { recursive: true });
    },
  };
  const script = (name, path, ...plugins) => ({
    input: { [name]: `${source}/${path}` },
    platform: "browser",
    external: [/^node:/, /^@(?:grpc|node-rs)\//, "@stratalog/protocol", SCRAM],
    resolve: { conditionNames: ["@stratalog/source", "browser", "import", "default"] },
    treeshake: { moduleSideEffects: (id) => id.includes("preact") },
    tsconfig: false,
    // Some browsers cannot parse `using`.
    transform: { target: "es2024", jsx: { runtime: "automatic", importSource: "preact" } },
    plugins: [browserOnly, ...plugins],
    output: { dir, minify: true, paths: { [SCRAM]: "./scram-client.js" } },
  });
  return [
    script("scram-client", "../../../cores/access/src/web/scram-client.ts"),
    script("schema-decoders", "worker/schema-decoders.ts"),
    script("worker", "worker/main.ts", withoutDecoders),
    script("console", "main.tsx", assets, copies),
  ];
}
