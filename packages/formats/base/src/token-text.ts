/** A token or session token of a cluster. The shortest has 79 characters after its prefix. */
const TOKEN = /sl[ts]_[\w-]{79,}/g;

/** Whether a token was pasted into a text, such as a name, that will be stored or shown. */
export function holdsToken(text: string): boolean {
  return text.search(TOKEN) >= 0;
}

/** A client's text, fit for a log line or an error. */
export function withoutTokens(text: string): string {
  return text.replaceAll(TOKEN, "(a token)");
}
