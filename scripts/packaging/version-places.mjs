// Where the current version is written. Sentences about a particular release keep their number.

const NUMBER = String.raw`(?:0|[1-9]\d*)`;
const LABEL = String.raw`(?:\d*[A-Za-z-][\dA-Za-z-]*|${NUMBER})`;
/** A semantic version without build metadata, which the tag of an image cannot hold. */
const VERSION = String.raw`${NUMBER}\.${NUMBER}\.${NUMBER}(?:-${LABEL}(?:\.${LABEL})*)?`;

/** The files, and what stands before and after the version in them. */
const PLACES = [
  { files: /(?:^|\/)package\.json$/, before: /^ {2}"version": "/ },
  { files: /^cluster\/chart\/Chart\.yaml$/, before: /^(?:version|appVersion): / },
  { files: /^packages\/cli\/src\/program\.ts$/, before: /^const VERSION = "/ },
  { files: /(?<!CHANGELOG)\.md$/, before: /stratalog-(?:client|testing|cli)-/, after: /\.tgz/ },
  { files: /^docs\/operations\/production\.md$/, before: / stratalog:/ },
  { files: /^docs\/reference\/commands\.md$/, before: / stratalog:/ },
  {
    files: /^docs\/operations\/kubernetes\.md$/,
    before: /\/stratalog:|`image\.tag` \| required; /,
  },
];

/** @param {string} text */
export const isVersion = (text) => new RegExp(`^${VERSION}$`).test(text);

/** @param {string} path relative to the repository, with forward slashes */
export const mayHoldVersion = (path) => PLACES.some(({ files }) => files.test(path));

/**
 * The text of a file with the version set in each of its places.
 * @param {{ path: string, text: string }} file
 * @param {string} version
 */
export function withVersion({ path, text }, version) {
  let result = text;
  for (const { before, after } of PLACES.filter(({ files }) => files.test(path))) {
    const place = new RegExp(`(?<=${before.source})${VERSION}(?=${after?.source ?? ""})`, "gm");
    result = result.replaceAll(place, version);
  }
  return result;
}
