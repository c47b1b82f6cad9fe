/** The `code` of an error of Node, such as ENOENT. Unlike its message, it quotes no input. */
export function systemCode(error: unknown): string | undefined {
  const code: unknown = (error as { readonly code?: unknown } | undefined)?.code;
  return typeof code === "string" ? code : undefined;
}
