import { CodedError } from "@stratalog/base";
import { ACL_ALLOW, ACL_OPERATION, ACL_PATTERN, ACL_RESOURCE } from "./acl-codes.ts";
import { type Acl, grantsOfAcl, userOfPrincipal } from "./acl-mapping.ts";

/** Those of another cluster's ACLs that CreateAcls would refuse, in words and with the reason. */
export function refusedAcls(
  acls: readonly Acl[],
): readonly { readonly acl: string; readonly reason: string }[] {
  const known = new Set(acls.map(aclInWords));
  return acls.flatMap((acl) => {
    try {
      userOfPrincipal(acl.principal);
      grantsOfAcl(acl, (operation) => known.has(aclInWords({ ...acl, operation })));
      return [];
    } catch (error) {
      return [{ acl: aclInWords(acl), reason: CodedError.from(error).message }];
    }
  });
}

function aclInWords(acl: Acl): string {
  const verb = acl.permissionType === ACL_ALLOW ? "allow" : "deny";
  const operation = nameIn(ACL_OPERATION, acl.operation) ?? `operation ${acl.operation}`;
  const type = nameIn(ACL_RESOURCE, acl.resourceType) ?? `resource of type ${acl.resourceType}`;
  const prefix = acl.patternType === ACL_PATTERN.prefixed ? "prefix " : "";
  const host = acl.host === "*" ? "" : ` from ${acl.host}`;
  return `${verb} ${acl.principal}${host} ${operation} on ${type} ${prefix}${acl.resourceName}`;
}

function nameIn(codes: Readonly<Record<string, number>>, code: number): string | undefined {
  return Object.keys(codes).find((name) => codes[name] === code);
}
