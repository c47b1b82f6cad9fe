import {
  ANONYMOUS_USER,
  checkUser,
  checkUserName,
  distinctRights,
  type Grant,
  newUser,
} from "@stratalog/access";
import { nearestName } from "@stratalog/base";
import { optionDeclarations } from "@stratalog/client/internal";
import type { WantedQuota, WantedUser } from "./cluster-file.ts";
import { type FileNode, type Given, shownNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import {
  type MapFields,
  type Form,
  optionsOf,
  readEntries,
  readList,
  readOptions,
  readText,
} from "./read-fields.ts";
import { readGrants } from "./read-grants.ts";

/** Stands in place of a user for the limits of users without their own. */
export const DEFAULT_QUOTA = "default";

const ROLE: Form = { what: "a role", keys: ["name", "grants"] };
const USER: Form = {
  what: "a user",
  keys: ["name", "passwordFile", "grants", "roles", "disabled"],
  advice: {
    password: 'keep the password in a file of its own, and name that in "passwordFile"',
    quota: 'list the user under "quotas"',
    permissions: 'write "grants"',
  },
};
const QUOTA: Form = {
  what: "a quota",
  keys: ["user", ...optionsOf(optionDeclarations.quota)],
  mistakes: optionDeclarations.quota.mistakes,
  advice: { name: 'write "user"' },
};

/** Reads the file's `users`, and gives each the grants of its `roles`. */
export function readUsers(file: MapFields, problems: Problems): WantedUser[] {
  const roles = new Map(
    readEntries(readList(file, "roles", problems), ROLE, problems).map(({ name, fields }) => [
      name,
      readGrants(fields, problems),
    ]),
  );
  const entries = readEntries(readList(file, "users", problems), USER, problems);
  return entries.map(({ name, line, fields }) => {
    const ofRoles = readList(fields, "roles", problems).flatMap((node) =>
      grantsOfRole(node, roles, problems),
    );
    const grants = distinctRights([...ofRoles, ...readGrants(fields, problems)]);
    const wrong = checkUser({ ...newUser(name, 0), grants });
    if (wrong !== undefined) problems.add(line, wrong);
    const passwordFile = readText(fields, "passwordFile", problems);
    if (passwordFile !== undefined && name === ANONYMOUS_USER) {
      problems.add(passwordFile.line, `${name} cannot have a password`);
    }
    return { name, line, passwordFile, disabled: readDisabled(fields, problems), grants };
  });
}

function grantsOfRole(
  node: FileNode,
  roles: ReadonlyMap<string, readonly Grant[]>,
  problems: Problems,
): readonly Grant[] {
  const name = node.type === "scalar" ? node.text : "";
  const grants = roles.get(name);
  if (grants !== undefined) return grants;
  const meant = nearestName(name, [...roles.keys()]);
  const advice = meant === undefined ? 'define it under "roles"' : `did you mean "${meant}"?`;
  return problems.add(node.line, `there is no role ${shownNode(node)}: ${advice}`) ?? [];
}

function readDisabled(fields: MapFields, problems: Problems): Given<boolean> | undefined {
  const field = fields.get("disabled");
  if (field === undefined) return undefined;
  const { value: node, line } = field;
  if (node.type === "scalar" && typeof node.value === "boolean") return { value: node.value, line };
  return problems.add(line, `disabled is ${shownNode(node)}; it must be true or false`);
}

export function readQuotas(nodes: readonly FileNode[], problems: Problems): WantedQuota[] {
  return readEntries(nodes, QUOTA, problems).map(({ name, line, fields }) => {
    const wrong = name === DEFAULT_QUOTA ? undefined : checkUserName(name);
    if (wrong !== undefined) problems.add(line, wrong);
    const limits = readOptions(fields, optionDeclarations.quota, problems, () => true);
    return { name, line, limits };
  });
}
