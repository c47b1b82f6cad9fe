import { Observable } from "./observable.ts";

/** Parameters of a page; an empty or undefined one is left out. */
export type RouteParameters = Readonly<Record<string, string | number | undefined>>;

/** The route is the URL's fragment: it works under any path prefix, and no key reaches a proxy's log. */
function currentRoute() {
  const [, path = "", query = ""] = /^#\/([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return {
    path: path.split("/").map(decodePart),
    parameters: Object.fromEntries(new URLSearchParams(query)),
  };
}

function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const route = new Observable(currentRoute());
addEventListener("hashchange", () => route.set(currentRoute()));

/** A parameter of the current page; empty when it is absent. */
export function parameter(name: string): string {
  return route.value.parameters[name] ?? "";
}

/** A link inside of the console. It begins with `#`, whatever text it is made of. */
export function linkTo(path: readonly string[], parameters: RouteParameters = {}): string {
  const given = Object.entries(parameters).flatMap(([name, value = ""]) =>
    value === "" ? [] : [[name, `${value}`]],
  );
  const query = given.length === 0 ? "" : `?${new URLSearchParams(given).toString()}`;
  return `#/${path.map(encodeURIComponent).join("/")}${query}`;
}

/** A link to the current page with other parameters. */
export function linkWith(changes: RouteParameters): string {
  return linkTo(route.value.path, { ...route.value.parameters, ...changes });
}

/** Changes parameters without a new entry in the browser's history. */
export function setParameters(changes: RouteParameters): void {
  history.replaceState(null, "", linkWith(changes));
  route.set(currentRoute());
}

export function navigate(link: string): void {
  location.hash = link;
}
