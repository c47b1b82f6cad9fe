const LOOPBACK = /^(?:localhost|::1|127(?:\.\d{1,3}){3})$/i;

/** Whether only this machine reaches a host. Names are not resolved. */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}

/** Whether only this machine reaches a URL's host, which is in brackets if it is an IPv6 address. */
export function isLoopbackUrl({ hostname }: { readonly hostname: string }): boolean {
  return isLoopback(hostname.replace(/^\[(.*)\]$/, "$1"));
}
