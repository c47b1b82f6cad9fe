// Bundles what users install: in `lib` of each released package, its code and its types with our other packages inside.
// Input is what `tsc -b` has made. What the package's manifest names stays outside.
import { cpSync, globSync, readFileSync, rmSync } from "node:fs";
import { dts } from "rolldown-plugin-dts";
import { quickStrataBuild } from "./packages/cli/build.mjs";
import { consoleBuilds } from "./packages/tools/console/build.mjs";
import { testBundleBuild } from "./scripts/tests/test-bundle.mjs";

/** Input is taken from `dist`, also where the SDK is inside of another package. */
const sdk = `${import.meta.dirname}/packages/client/dist`;

/**
 * A class with private fields fits no other copy of itself. Without them in its type, the client of a test cluster is one of
 * `@stratalog/client`, and so is an object that a test puts in its place.
 */
const structuralClasses = {
  name: "structural-classes",
  renderChunk: (code) => code.replaceAll(/^ +#private;\n/gm, ""),
};

/** A member whose comment begins with `@internal`, with the further lines of its declaration. */
const INTERNAL_MEMBER =
  /^( +)\/\*\*[\s*]*@internal(?:(?!\*\/)[^])*\*\/\n\1(?!constructor).*\n(?:\1[ })\]].*\n)*/gm;

/**
 * Editors would offer users the members that only our packages call. A constructor stays, because a class without one
 * could be called with no arguments.
 */
const withoutInternals = {
  name: "without-internals",
  renderChunk: (code) => code.replaceAll(INTERNAL_MEMBER, ""),
};

/** Copies the gRPC contract into the SDK's package, for those who generate clients in other languages. */
const protoFiles = {
  name: "proto-files",
  writeBundle() {
    const copy = `${import.meta.dirname}/packages/client/proto`;
    rmSync(copy, { recursive: true, force: true });
    cpSync(`${import.meta.dirname}/proto`, copy, { recursive: true });
  },
};

function dependenciesOf(folder) {
  const manifest = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
  const { dependencies, optionalDependencies, peerDependencies } = manifest;
  const names = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
  return (id) => names.some((name) => id === name || id.startsWith(`${name}/`));
}

/** A library that is built into a file must bring its license. */
function licenses({ moduleIds }) {
  const folderOf = (id) => /^.*node_modules[/\\](?:@[^/\\]+[/\\])?[^/\\]+/.exec(id) ?? [];
  const banners = [...new Set(moduleIds.flatMap(folderOf))].map((cwd) => {
    const read = (path) => readFileSync(`${cwd}/${path}`, "utf8");
    const { name, license } = JSON.parse(read("package.json"));
    const texts = globSync("LICENSE*", { cwd }).map(read);
    return `/*! This file contains ${name}, under ${license}.\n\n${texts.join("\n")}*/`;
  });
  return banners.join("\n");
}

/** The threads that brokers start, beside the module that starts them. */
const THREADS = {
  "recoder-thread": "../../broker/dist/node/recoder-thread",
  "run-thread": "../../broker/dist/node/run-thread",
  "filter-thread": "../../broker/dist/node/filter-thread",
  "store-thread": "../../broker/dist/node/store-thread",
};

/**
 * The bundles have no `using`. With it, an older Node would report a syntax error instead of the version that it needs, and
 * some browsers could not load the HTTP client.
 */
const SYNTAX = "es2024";

/** `entries` are modules of the package's `dist`, by the names that they get in `lib`. */
function bundle({ name, entries, format, below = "", plugins = [] }) {
  const folder = `${import.meta.dirname}/packages/${name}`;
  const external = dependenciesOf(folder);
  const [code, types] = format === "cjs" ? ["cjs", "d.cts"] : ["js", "d.ts"];
  const from = (ending) => ({
    input: Object.fromEntries(
      Object.entries(entries).map(([entry, path]) => [entry, `${folder}/dist/${path}.${ending}`]),
    ),
    resolve: {
      alias: {
        "@stratalog/client/internal": `${sdk}/internal.${ending}`,
        "@stratalog/client": `${sdk}/index.${ending}`,
      },
    },
    platform: "node",
    external,
  });
  const to = (ending) => ({
    dir: `${folder}/lib/${below}`,
    entryFileNames: `[name].${ending}`,
    chunkFileNames: `[name].${ending}`,
  });
  return [
    {
      ...from("js"),
      transform: { target: SYNTAX },
      output: { ...to(code), format, comments: false, cleanDir: true, postBanner: licenses },
      plugins,
    },
    {
      ...from("d.ts"),
      output: to(types),
      plugins: [
        dts({ dtsOnly: true, generator: "oxc", tsconfig: false }),
        structuralClasses,
        withoutInternals,
      ],
    },
  ];
}

/**
 * `@stratalog/client/fetch` shares no chunk with the SDK, so that it loads where Node's modules do not. It takes pure parts of
 * packages that also have parts for Node, which must all fall away.
 */
function fetchClientBuilds() {
  const [code, types] = bundle({ name: "client", entries: { fetch: "http/index" }, format: "cjs" });
  return [
    {
      ...code,
      treeshake: { moduleSideEffects: false },
      plugins: [withoutImports],
      output: { ...code.output, cleanDir: false },
    },
    types,
  ];
}

const withoutImports = {
  name: "without-imports",
  renderChunk(_code, { imports, fileName }) {
    if (imports.length > 0) this.error(`${fileName} needs ${imports.join(", ")}`);
  },
};

export default [
  // CommonJS alone: `import` and `require`, jest and every bundler get the same classes from it.
  ...bundle({
    name: "client",
    entries: {
      index: "index",
      level: "level/index",
      opentelemetry: "opentelemetry/index",
      postgres: "postgres/index",
    },
    format: "cjs",
    plugins: [protoFiles],
  }),
  ...fetchClientBuilds(),
  ...bundle({ name: "testing", entries: { index: "index", ...THREADS }, format: "cjs" }),
  // As deep as the modules in `src`, which find `data` and `bin` from where they are.
  ...bundle({
    name: "cli",
    entries: { index: "index", main: "main", ...THREADS },
    format: "es",
    below: "strata",
  }),
  quickStrataBuild,
  testBundleBuild,
  // Beside each copy of the module that reads them. Last, because the bundles empty their folders.
  ...consoleBuilds(
    ["broker/dist/node", "testing/lib", "cli/lib/strata"].map(
      (folder) => `${import.meta.dirname}/packages/${folder}/console`,
    ),
  ),
];
