/**
 * The line ending that restores `text` after a field has held it; undefined if none does. Browsers
 * drop line breaks in a field of one line, and turn them into line feeds in others.
 */
export function lineEndingOf(text: string, field: { isMultiline: boolean }): string | undefined {
  const endings = [...new Set(text.match(/\r\n?|\n/g))];
  return endings.length > (field.isMultiline ? 1 : 0) ? undefined : (endings[0] ?? "\n");
}
