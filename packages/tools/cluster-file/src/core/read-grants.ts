import { checkGrant, type Grant, RESOURCES, RIGHT_FLAGS, RIGHTS } from "@stratalog/access";
import { type FileNode, type Given, shownNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import { type MapFields, type Form, readFields, readList, readText } from "./read-fields.ts";

/** The flags of `strata access grant` as keys: `--describe-group` is `describeGroup`. */
export const GRANT_KEYS = RIGHT_FLAGS.map(([flag, right, resource]) => {
  const [name = ""] = flag.slice("--".length).split(" ");
  return {
    key: name.replaceAll(/-(.)/g, (_, first: string) => first.toUpperCase()),
    right,
    resource,
  };
});

const LONG_KEYS = ["right", "resource", "pattern"];
const GRANT: Form = { what: "a grant", keys: [...GRANT_KEYS.map(({ key }) => key), ...LONG_KEYS] };

/** Reads `grants`, each written as the SDK takes it or with the flags of `strata access grant`. */
export function readGrants(owner: MapFields, problems: Problems): readonly Grant[] {
  const given = readList(owner, "grants", problems).flatMap((node) => {
    const before = problems.count;
    const fields = readFields(node, GRANT, problems);
    if (fields === undefined || problems.count > before) return [];
    const isLong = fields.size === 0 || LONG_KEYS.some((key) => fields.has(key));
    return [
      ...(isLong ? readLong(fields, node.line, problems) : []),
      ...readShort(fields, problems),
    ];
  });
  return given.flatMap(({ value: grant, line }) => {
    const wrong = checkGrant(grant);
    return wrong === undefined ? [grant] : (problems.add(line, wrong) ?? []);
  });
}

function readLong(fields: MapFields, line: number, problems: Problems): Given<Grant>[] {
  const word = <Word extends string>(key: string, words: readonly Word[]): Word | undefined => {
    const node = fields.get(key)?.value;
    const found = words.find((each) => node?.type === "scalar" && each === node.text);
    const given = node === undefined ? "missing" : shownNode(node);
    return found ?? problems.add(line, `${key} is ${given}; it must be one of ${words.join(", ")}`);
  };
  const [right, resource] = [word("right", RIGHTS), word("resource", RESOURCES)];
  if (right === undefined || resource === undefined) return [];
  const given = fields.get("pattern")?.value;
  const isEmpty = given === undefined || (given.type === "scalar" && given.text === "");
  const pattern = isEmpty ? "" : readText(fields, "pattern", problems)?.value;
  return pattern === undefined ? [] : [{ value: { right, resource, pattern }, line }];
}

function readShort(fields: MapFields, problems: Problems): Given<Grant>[] {
  return GRANT_KEYS.flatMap(({ key, right, resource }): Given<Grant>[] => {
    const node = fields.get(key)?.value;
    if (node === undefined) return [];
    const refuse = (wrong: FileNode, allowed: string): [] =>
      problems.add(wrong.line, `${key} is ${shownNode(wrong)}; it must be ${allowed}`) ?? [];
    if (resource === "cluster") {
      if (node.type !== "scalar" || typeof node.value !== "boolean")
        return refuse(node, "true or false");
      return node.value ? [{ value: { right, resource, pattern: "" }, line: node.line }] : [];
    }
    return (node.type === "list" ? node.items : [node]).flatMap((item) =>
      // `read: true` is far more often a mistake than the name of a topic.
      item.type === "scalar" && typeof item.value !== "boolean" && item.value !== null
        ? [{ value: { right, resource, pattern: item.text }, line: item.line }]
        : refuse(item, `the name of a ${resource}, "prefix*" or "*"`),
    );
  });
}
