import { browserTimers } from "./browser-time.ts";

const DOWNLOAD_MS = 60_000;

/** Saves a file under a type that no browser opens as a page. */
export function saveFile(name: string, parts: readonly BlobPart[]): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([...parts], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  browserTimers.after(DOWNLOAD_MS, () => URL.revokeObjectURL(link.href));
}

export async function copyText(text: string): Promise<void> {
  if (isSecureContext) return await navigator.clipboard.writeText(text);
  // Browsers give the clipboard's API only to HTTPS and loopback.
  const onCopy = (event: ClipboardEvent): void => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", onCopy);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", onCopy);
  if (!isCopied) throw new Error("the browser refused to copy");
}
