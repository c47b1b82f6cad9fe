// docs/reference/api: typedoc's Markdown for the public packages, with one page for each subject.
import { readFileSync } from "node:fs";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import {
  Application,
  Converter,
  DeclarationReflection,
  type ProjectReflection,
  ReflectionKind,
  type TypeDocOptions,
} from "typedoc";
import { load, type PluginOptions } from "typedoc-plugin-markdown";
import { finishPages, linkByName } from "./api-markdown.ts";
import { API_SUBJECTS } from "./api-subjects.ts";

const ENTRY_POINTS = [
  "client/src/index.ts",
  "client/src/http/index.ts",
  "client/src/level/index.ts",
  "client/src/opentelemetry/index.ts",
  "client/src/postgres/index.ts",
  "testing/src/index.ts",
];

/** The classes that users construct. The client makes all others, from internal arguments. */
const CONSTRUCTED = new Set(["CodedError", "MemorySnapshotStore"]);

const OPTIONS: TypeDocOptions & PluginOptions = {
  plugin: [load],
  // This file cannot extend the base one, whose target typedoc's older TypeScript does not know.
  tsconfig: join(import.meta.dirname, "tsconfig.api.json"),
  // The build checks the types.
  skipErrorChecking: true,
  logLevel: "Warn",
  validation: { notExported: false },
  // Links to lines of source would change with every edit.
  disableSources: true,
  excludeExternals: true,
  externalPattern: ["**/node_modules/**"],
  excludeInternal: true,
  excludeProtected: true,
  readme: "none",
  router: "module",
  groupOrder: [
    "Functions",
    "Classes",
    "Variables",
    "Interfaces",
    "Type Aliases",
    "Constructors",
    "Properties",
    "Accessors",
    "*",
  ],
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  parametersFormat: "table",
  interfacePropertiesFormat: "table",
  classPropertiesFormat: "table",
  typeAliasPropertiesFormat: "table",
  propertyMembersFormat: "table",
  typeDeclarationFormat: "table",
  tableColumnSettings: {
    hideInherited: true,
    hideModifiers: true,
    hideOverrides: true,
    hideSources: true,
  },
};

/** The texts of the pages by their file names. */
export async function apiPages(root: string): Promise<Record<string, string>> {
  const packages = join(root, "packages");
  await using scratch = await mkdtempDisposable(join(tmpdir(), "stratalog-api-"));
  const out = scratch.path;
  const entryPoints = ENTRY_POINTS.map((path) => join(packages, path));
  const app = await Application.bootstrapWithPlugins({ ...OPTIONS, entryPoints, out });
  // The high priority runs it before typedoc resolves links and groups the declarations.
  app.converter.on(
    Converter.EVENT_RESOLVE_BEGIN,
    ({ project }) => sortBySubject(project, packages),
    1000,
  );
  const project = await app.convert();
  if (project === undefined) throw new Error("typedoc could not read the SDK");
  linkComments(project);
  await app.generateOutputs(project);
  return finishPages(({ name }) => readFileSync(join(out, `${name}.md`), "utf8"));
}

/** Replaces the modules of the entry points by one module for each subject. */
function sortBySubject(project: ProjectReflection, packages: string): void {
  const entryModules = [...(project.children ?? [])];
  const modules = API_SUBJECTS.map(({ name, declarations }) => {
    const module = new DeclarationReflection(name, ReflectionKind.Module, project);
    project.registerReflection(module, undefined, undefined);
    project.addChild(module);
    return { module, declarations };
  });
  for (const entry of entryModules) {
    // The loop moves children out of this list, so it works on a copy.
    const children = entry.children?.slice() ?? [];
    for (const child of children) {
      // Typedoc removes internal exports only after this has run.
      if (child.comment?.hasModifier("@internal") === true) continue;
      // A second entry point exports it too.
      if (child.kindOf(ReflectionKind.Reference)) continue;
      const file = relative(packages, project.getSymbolIdFromReflection(child)?.fileName ?? "");
      const place = `${file.replaceAll("\\", "/")}#${child.name}`;
      const subject = modules.find(({ declarations }) => declarations.test(place));
      if (subject === undefined) throw new Error(`no page of API_SUBJECTS matches ${place}`);
      if (!CONSTRUCTED.has(child.name)) {
        for (const each of child.getChildrenByKind(ReflectionKind.Constructor))
          project.removeReflection(each);
      }
      entry.removeChild(child);
      child.parent = subject.module;
      subject.module.addChild(child);
    }
    project.removeChild(entry);
  }
}

/** Typedoc resolves `{@link Name}` only in a file that imports the name, so we resolve all. */
function linkComments(project: ProjectReflection): void {
  for (const { comment } of Object.values(project.reflections)) {
    if (comment === undefined) continue;
    comment.summary = comment.summary.map((part) =>
      part.kind === "inline-tag" ? { kind: "text", text: linkByName(part.text.trim()) } : part,
    );
  }
}
