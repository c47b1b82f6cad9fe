import { CodedError } from "@stratalog/base";

/** Servers allow between 8 and 64 KiB for all headers of a request. */
const FILE_CHARACTERS_MAX = 32 * 1024;
const HEADER_LINE = /^([\w!#$%&'*+.^`|~-]+)[ \t]*:[ \t]*(.*)$/s;
const PRINTABLE = /^[\t -~]+$/;
/** The headers that describe the job, its signature and the endpoint's address. */
const SET_BY_WORKER = /^(?:webhook-.*|stratalog-.*|content-.*|host)$/;
/** The headers that govern one connection. A wrong one breaks every request. */
const HOP_BY_HOP =
  /^(?:connection|keep-alive|transfer-encoding|te|trailer|upgrade|expect|proxy-.*)$/;

/**
 * Reads the operator's headers from lines of the form `Name: value`, and returns them by their
 * names in lower case. `hasLogIn` says that the URL has a user or a password.
 * Errors: INVALID_CONFIG. They name only the line, because any part of it may be a secret.
 */
export function parseHeaderFile(text: string, hasLogIn: boolean): ReadonlyMap<string, string> {
  if (text.length > FILE_CHARACTERS_MAX) refuse("is larger than 32 KiB");
  const headers = new Map<string, string>();
  for (const [index, untrimmed] of text.split(/\r\n?|\n/).entries()) {
    const line = untrimmed.trim();
    if (line === "" || line.startsWith("#")) continue;
    const [, givenName = "", value = ""] = HEADER_LINE.exec(line) ?? [];
    const name = givenName.toLowerCase();
    const problem = problemOf(name, value, headers, hasLogIn);
    if (problem !== undefined) refuse(`has an error in line ${index + 1}: ${problem}`);
    headers.set(name, value);
  }
  if (headers.size === 0) refuse("has no header");
  return headers;
}

function problemOf(
  name: string,
  value: string,
  earlier: ReadonlyMap<string, string>,
  hasLogIn: boolean,
): string | undefined {
  if (name === "") return 'write each header on one line as "Name: value", without the quotes';
  if (value === "") return "the header has no value";
  if (!PRINTABLE.test(value)) return "a header's value may have only printable ASCII characters";
  // Servers that follow CGI read an underscore as a hyphen.
  if (SET_BY_WORKER.test(name.replaceAll("_", "-"))) {
    return "only the worker sets webhook-*, stratalog-*, content-* and host";
  }
  if (HOP_BY_HOP.test(name)) return "only the worker sets the headers that control a connection";
  if (earlier.has(name)) return "an earlier line has the same header, so put both values in one";
  if (name === "authorization" && hasLogIn) {
    return "the user and the password in --url already set this header, so remove one of the two";
  }
  return undefined;
}

function refuse(problem: string): never {
  throw new CodedError("INVALID_CONFIG", `the file given to --header-file ${problem}`);
}
