import { nonEmptyText } from "./setting-types.ts";

const optionalText = (meaning: string) => nonEmptyText().optional().describe(meaning);

/** The settings of access control. Users, rights and the mode are metadata, not settings. */
export const accessSettings = {
  "access.admin.file": optionalText(
    "A file that defines the first administrator, as printed by `strata user hash`. It " +
      "turns access control on in a cluster that is new or in mode open.",
  ),
  "access.admin.password.file": optionalText(
    "A file with the first administrator's password, as an alternative to access.admin.file.",
  ),
  "access.admin.name": optionalText(
    "The user name that goes with access.admin.password.file. Defaults to admin.",
  ),
  "access.oauth.issuer": optionalText(
    "Enables OAuth authentication, and accepts tokens (JWTs) whose `iss` claim has this value.",
  ),
  "access.oauth.audience": optionalText("The audience that OAuth tokens must be issued for."),
  "access.oauth.audience.claim": nonEmptyText()
    .default("aud")
    .describe(
      "The claim that holds the audience, or a list that includes it. Use `client_id` for " +
        "Amazon Cognito.",
    ),
  "access.oauth.jwks.url": optionalText(
    "The URL of the issuer's public keys (JWKS). It must use https, or http on loopback.",
  ),
  "access.oauth.jwks.ca.file": optionalText(
    "The CA certificates that verify the JWKS URL, as a PEM file. Defaults to those that " +
      "Node trusts.",
  ),
  "access.oauth.jwks.file": optionalText(
    "A file with the issuer's public keys, as an alternative to the URL.",
  ),
  "access.oauth.user.claim": nonEmptyText()
    .default("sub")
    .describe(
      "The claim that holds the user name. The user must exist in the cluster. Use dots for " +
        "a nested claim.",
    ),
};
