/** The IP address of a socket's client. An IPv4 client has the same one on an IPv6 listener. */
export function clientAddress(socket: { readonly remoteAddress?: string | undefined }): string {
  return (socket.remoteAddress ?? "").replace(/^::ffff:/, "");
}
