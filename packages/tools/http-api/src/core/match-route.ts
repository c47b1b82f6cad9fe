import { nearestName, present } from "@stratalog/base";
import type { z } from "zod";
import { badRequest, quotedInput } from "./problem.ts";
import { API_ROUTES, type RouteName } from "./routes.ts";

const IN_BRACES = /\{(\w+)\}/g;

const PATTERNS = Object.entries(API_ROUTES).map(([name, { method, path, parameters }]) => {
  const source = path.replaceAll(".", String.raw`\.`).replaceAll(IN_BRACES, "([^/]+)");
  const inPath = Array.from(path.matchAll(IN_BRACES), ([, parameter = ""]) => parameter);
  const inQuery = Object.keys(parameters.shape).filter((each) => !inPath.includes(each));
  return { name: name as RouteName, method, pattern: new RegExp(`^${source}$`), inPath, inQuery };
});

/** The route of a request. Throws for a path or a method that has none. */
export function routeOf(method: string, path: string): RouteName {
  // Some health checks ask only for the headers.
  const wanted = method === "HEAD" && path === API_ROUTES.health.path ? "GET" : method;
  const found = PATTERNS.find((route) => route.method === wanted && route.pattern.test(path));
  if (found !== undefined) return found.name;
  const allowed = methodsOf(path);
  if (allowed !== "") throw badRequest(`this path takes only ${allowed}`, 405);
  const advice = `${API_ROUTES.openApi.path} lists the routes`;
  throw badRequest(`there is no route ${quotedInput(path)}: ${advice}`, 404);
}

/** The methods that a path has, as a value for the header `Allow`. */
export function methodsOf(path: string): string {
  const routes = PATTERNS.filter(({ pattern }) => pattern.test(path));
  return routes.map(({ method }) => method).join(", ");
}

/** The checked parameters of a request, from its path and its query. */
export function parametersOf(name: RouteName, path: string, query: string): unknown {
  const route = PATTERNS.find((each) => each.name === name);
  const { pattern, inPath, inQuery } = present(route, "every route has a pattern");
  const segments = pattern.exec(path) ?? [];
  const given: Record<string, string> = {};
  for (const [at, parameter] of inPath.entries())
    given[parameter] = decoded(segments[at + 1] ?? "");
  // Some health checks add a parameter to get past caches.
  for (const pair of name === "health" ? [] : query.split("&")) {
    if (pair === "") continue;
    const end = pair.includes("=") ? pair.indexOf("=") : pair.length;
    const written = decoded(pair.slice(0, end));
    // V8 would have to look up the caller's string before it could use that as a field's name.
    const parameter = inQuery.find((each) => each === written);
    if (parameter === undefined) throw badRequest(unknownName("parameter", written, inQuery));
    if (parameter in given) throw badRequest(`the parameter ${parameter} is given twice`);
    given[parameter] = decoded(pair.slice(end + 1).replaceAll("+", " "));
  }
  return checkedInput<z.ZodObject>(API_ROUTES[name].parameters, given, "the parameter");
}

/** Parses an input. The error names the first field that is wrong, as "the parameter max". */
export function checkedInput<Schema extends z.ZodObject>(
  schema: Schema,
  given: unknown,
  what: string,
): z.infer<Schema> {
  const parsed = schema.safeParse(given);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  if (issue?.code !== "unrecognized_keys") {
    throw badRequest(`${what} ${String(issue?.path[0])}: ${issue?.message}`);
  }
  throw badRequest(unknownName("field", issue.keys[0] ?? "", Object.keys(schema.shape)));
}

/** The message for a name that is not among the known ones. */
export function unknownName(what: string, name: string, known: readonly string[]): string {
  const nearest = nearestName(name.slice(0, 100), known);
  const list = known.length === 0 ? "this route has none" : `there are ${known.join(", ")}`;
  return `unknown ${what} ${quotedInput(name)}: ${nearest ? `did you mean ${nearest}?` : list}`;
}

/** `URLSearchParams` would replace bytes that are not UTF-8, and so make two keys into one. */
function decoded(text: string): string {
  try {
    return text.includes("%") ? decodeURIComponent(text) : text;
  } catch {
    // `decodeURIComponent` throws only for malformed text.
    throw badRequest(`${quotedInput(text)} in the URL is not percent-encoded UTF-8`);
  }
}
