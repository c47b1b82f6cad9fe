import { isLoopbackUrl } from "@stratalog/base";
import type { BrokerConfig } from "./broker-config.ts";
import type { SettingValues } from "./settings.ts";

/** The settings `access.*`, once `accessProblems` has found nothing. */
export function accessConfigOf(values: SettingValues): BrokerConfig["access"] {
  const { issuer, audience = "", url, caFile, file = "", ...claims } = oauthValues(values);
  const keys = url === undefined ? { file } : { url, caFile };
  const passwordFile = values["access.admin.password.file"];
  const name = values["access.admin.name"] ?? "admin";
  return {
    adminFile: values["access.admin.file"],
    adminPassword: passwordFile === undefined ? undefined : { name, file: passwordFile },
    oauth: issuer === undefined ? undefined : { issuer, audience, keys, ...claims },
  };
}

/** Problems between the settings `access.*`, one line each. */
export function accessProblems(values: SettingValues): string[] {
  return [...adminProblems(values), ...oauthProblems(values)];
}

function adminProblems(values: SettingValues): string[] {
  const hasPassword = values["access.admin.password.file"] !== undefined;
  if (hasPassword && values["access.admin.file"] !== undefined) {
    return ["set either access.admin.file or access.admin.password.file"];
  }
  if (hasPassword || values["access.admin.name"] === undefined) return [];
  return ["access.admin.name needs access.admin.password.file"];
}

function oauthProblems(values: SettingValues): string[] {
  const { issuer, audience, url, caFile, file } = oauthValues(values);
  if ((issuer ?? audience ?? url ?? caFile ?? file) === undefined) return [];
  const problems: string[] = [];
  if (issuer === undefined || audience === undefined) {
    problems.push("OAuth needs both access.oauth.issuer and access.oauth.audience");
  }
  if ((url === undefined) === (file === undefined)) {
    problems.push("OAuth needs either access.oauth.jwks.url or access.oauth.jwks.file");
  }
  if (url !== undefined && !isProtected(url)) {
    problems.push(
      "access.oauth.jwks.url must be https, or http on loopback, and hold no user or password",
    );
  }
  if (caFile !== undefined && !/^https:/i.test(url ?? "")) {
    problems.push("access.oauth.jwks.ca.file needs an access.oauth.jwks.url with https");
  }
  return problems;
}

function oauthValues(values: SettingValues) {
  return {
    issuer: values["access.oauth.issuer"],
    audience: values["access.oauth.audience"],
    url: values["access.oauth.jwks.url"],
    caFile: values["access.oauth.jwks.ca.file"],
    audienceClaim: values["access.oauth.audience.claim"],
    file: values["access.oauth.jwks.file"],
    userClaim: values["access.oauth.user.claim"],
  };
}

/** A key that is replaced on its way would sign tokens for every user. */
function isProtected(url: string): boolean {
  if (!URL.canParse(url)) return false;
  const { protocol, hostname, username, password } = new URL(url);
  if (username !== "" || password !== "") return false;
  return protocol === "https:" || (protocol === "http:" && isLoopbackUrl({ hostname }));
}
