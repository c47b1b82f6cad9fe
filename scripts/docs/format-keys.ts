// Lists the names that are part of a stored or sent format. The compiler supplies them, so spread
// fields count, and so do shapes inside functions, which loading a module would not build.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import ts from "typescript";
import { packageFolders } from "../packages.mjs";

const HEADING = `The keys, tags and values of every JSON shape, and the methods of the calls between brokers.
Each line is one shape or call; a nested shape has its own line, and "?" marks an optional key.
test/README.md explains when this generated list may change.
`;

/** The functions that give a format its names, with the files that declare them. */
const DECLARING_FILES: ReadonlyMap<string, RegExp> = new Map([
  ["object", /^json-shape\.ts$/],
  ["exact", /^json-shape\.ts$/],
  ["tagged", /^json-shape\.ts$/],
  ["oneOf", /^json-shape\.ts$/],
  ["declareCall", /^declare-call\.ts$/],
  ["handle", /^(?:peer-)?calls\.ts$/],
]);
/** Only the files that match one of these are searched, to save time. */
const MAY_DECLARE = [
  /\bshape\b[^;]*\} from "|\bshape\.(?:object|exact|tagged|oneOf)\b/,
  /\bdeclareCall\b/,
  /[cC]alls\b[^]*\.handle\b/,
];
const TEST_CODE = /\.test\.tsx?$|(?:^|[\\/])testing[\\/]/;

/** The list for the packages below `root`. Throws if the names of a shape or call are unknown. */
export function formatKeys(root: string): string {
  const folders = packageFolders().map((folder) => join(root, folder));
  const packages = folders.map((folder) => ({
    name: (JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { name: string }).name,
    paths: sourcePaths(join(folder, "src")),
  }));
  const program = compile(
    root,
    packages.flatMap(({ paths }) => paths),
  );
  const checker = program.getTypeChecker();
  const sections = packages
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, paths }) => {
      const lines = paths.flatMap((path) => linesOfFile(checker, program.getSourceFile(path)!));
      return lines.length === 0 ? [] : [`[${name}]\n${lines.toSorted().join("\n")}\n`];
    });
  return [HEADING, ...sections].join("\n");
}

/** Leaves out third-party and generated code, which takes long to read and has no shapes. */
function compile(root: string, paths: readonly string[]): ts.Program {
  const config = JSON.parse(readFileSync(join(root, "tsconfig.base.json"), "utf8"));
  // This older TypeScript does not know the project's target, and would load no library for it.
  const newest = { ...config.compilerOptions, target: "esnext", lib: ["esnext"] };
  const { options } = ts.convertCompilerOptionsFromJson(newest, root);
  const host = ts.createCompilerHost(options);
  const cache = ts.createModuleResolutionCache(root, (path) => path, options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.resolveModuleNameLiterals = (names, importer) =>
    names.map(({ text }) => {
      const found = ts.resolveModuleName(text, importer, options, host, cache);
      const isLeftOut = /\/(?:node_modules|gen)\//.test(
        found.resolvedModule?.resolvedFileName ?? "",
      );
      return isLeftOut ? { resolvedModule: undefined } : found;
    });
  return ts.createProgram(paths, options, host);
}

function sourcePaths(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => /\.tsx?$/.test(path) && !TEST_CODE.test(path))
    .map((path) => resolve(folder, path))
    .filter((path) => {
      const text = readFileSync(path, "utf8");
      return MAY_DECLARE.some((pattern) => pattern.test(text));
    });
}

function linesOfFile(checker: ts.TypeChecker, file: ts.SourceFile): string[] {
  // These files only pass on what their callers have declared.
  if ([...DECLARING_FILES.values()].some((name) => name.test(basename(file.fileName)))) return [];
  return descendants(file)
    .filter(ts.isIdentifier)
    .filter((name) => isDeclaringFunction(checker, name) && !isImportedUnchanged(name))
    .flatMap((name) => {
      const callee = ts.isPropertyAccessExpression(name.parent) ? name.parent : name;
      const call = callee.parent;
      if (!ts.isCallExpression(call) || call.expression !== callee) {
        return refuse(name, "call this function directly");
      }
      return linesOfCall(checker, name.text, call.arguments[0]!);
    });
}

function isDeclaringFunction(checker: ts.TypeChecker, name: ts.Identifier): boolean {
  const declaringFile = DECLARING_FILES.get(name.text);
  if (declaringFile === undefined) return false;
  const value = ts.isBindingElement(name.parent) ? name.parent.name : name;
  const type = checker.getTypeAtLocation(value).getNonNullableType();
  const file = type.getCallSignatures()[0]?.declaration?.getSourceFile();
  return file !== undefined && declaringFile.test(basename(file.fileName));
}

/** An import, export or destructuring that keeps the name, by which the calls are found. */
function isImportedUnchanged({ parent }: ts.Identifier): boolean {
  const isBinding = ts.isImportOrExportSpecifier(parent) || ts.isBindingElement(parent);
  return isBinding && parent.propertyName === undefined;
}

function linesOfCall(checker: ts.TypeChecker, callee: string, argument: ts.Expression): string[] {
  const type = checker.getTypeAtLocation(argument);
  switch (callee) {
    case "handle":
      return methodsOf(checker, argument).map((method) => `call ${method}`);
    case "declareCall": {
      const method = type.getProperty("method")?.valueDeclaration;
      if (method !== undefined && ts.isPropertyAssignment(method)) {
        return methodsOf(checker, method.initializer).map((name) => `call ${name}`);
      }
      if (method !== undefined && ts.isShorthandPropertyAssignment(method)) {
        return methodsOf(checker, method.name).map((name) => `call ${name}`);
      }
      return refuse(argument, "write the method into the declaration");
    }
    case "oneOf":
      return [`oneOf ${textsOf(type.getNumberIndexType() ?? type, argument).join(" | ")}`];
    case "tagged":
      return fieldsOf(checker, type, argument).map(({ key, type: variant }) => {
        const read = checker.getTypeOfSymbol(variant.getProperty("read")!);
        const value = read.getCallSignatures()[0]!.getReturnType();
        const keys = value.getProperties().map(({ name }) => name);
        return `tag ${key} ${inBraces(keys)}`;
      });
    default: {
      const keys = fieldsOf(checker, type, argument).map(({ key, type: field }) => {
        const mark = field.getProperty("isOptional");
        const isOptional = mark !== undefined && (mark.flags & ts.SymbolFlags.Optional) === 0;
        return isOptional ? `${key}?` : key;
      });
      return [`${callee} ${inBraces(keys)}`];
    }
  }
}

function fieldsOf(checker: ts.TypeChecker, type: ts.Type, at: ts.Node) {
  const isKnown = (part: ts.Type): boolean =>
    part.isIntersection()
      ? part.types.every(isKnown)
      : (part.flags & ts.TypeFlags.Object) !== 0 && part.getStringIndexType() === undefined;
  // A literal's type forgets the index signature of what is spread into it.
  const spread = ts.isObjectLiteralExpression(at)
    ? at.properties.filter(ts.isSpreadAssignment)
    : [];
  const types = [type, ...spread.map(({ expression }) => checker.getTypeAtLocation(expression))];
  if (!types.every(isKnown)) refuse(at, "give these fields a type that names every key");
  return type
    .getProperties()
    .map((field) => ({ key: field.name, type: checker.getTypeOfSymbol(field) }));
}

/** The method, or for a parameter of a private function, the methods that its callers pass. */
function methodsOf(checker: ts.TypeChecker, method: ts.Expression): string[] {
  const parameter = checker.resolveName(
    method.getText(),
    method,
    ts.SymbolFlags.Variable,
    true,
  )?.valueDeclaration;
  if (parameter === undefined || !ts.isParameter(parameter)) {
    return textsOf(checker.getTypeAtLocation(method), method);
  }
  const owner = parameter.parent;
  if (!ts.isFunctionDeclaration(owner) || owner.modifiers?.[0]?.getText() === "export") {
    return refuse(method, "pass the method only through a function of this file");
  }
  return descendants(owner.getSourceFile())
    .filter(ts.isCallExpression)
    .filter(({ expression }) => expression.getText() === owner.name?.text)
    .flatMap((call) => methodsOf(checker, call.arguments[owner.parameters.indexOf(parameter)]!));
}

function textsOf(type: ts.Type, at: ts.Node): string[] {
  return (type.isUnion() ? type.types : [type])
    .map((each) => (each.isStringLiteral() ? each.value : refuse(at, "use literal texts")))
    .toSorted();
}

function inBraces(keys: readonly string[]): string {
  return keys.length === 0 ? "{}" : `{ ${keys.toSorted().join(", ")} }`;
}

function descendants(node: ts.Node, found: ts.Node[] = []): ts.Node[] {
  node.forEachChild((child) => {
    found.push(child);
    descendants(child, found);
  });
  return found;
}

function refuse(node: ts.Node, advice: string): never {
  const file = node.getSourceFile();
  const { line } = file.getLineAndCharacterOfPosition(node.getStart());
  const place = `${relative(".", file.fileName)}:${line + 1}`;
  throw new Error(`${place}: the names in this format cannot be listed; ${advice}`);
}
