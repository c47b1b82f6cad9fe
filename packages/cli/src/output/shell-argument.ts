/** Quotes an argument of a command that the user will copy into a shell, if it needs quotes. */
export function shellArgument(word: string, platform: NodeJS.Platform = process.platform): string {
  if (platform === "win32") {
    // PowerShell and cmd.exe have only double quotes in common.
    return /^[\w./\\:=+-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`;
  }
  return /^[\w./:=@,+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
