/** Reads file names from the XML listings of S3 and WebDAV. */

const ENTITIES: Readonly<Record<string, string>> = {
  ...{ amp: '&', lt: '<', gt: '>' },
  ...{ quot: '"', apos: "'" },
}

/** Returns the text of each element of that name, whatever its namespace prefix. */
function textsOf(xml: string, name: string): string[] {
  const element = new RegExp(`<(?:[\\w.-]{1,64}:)?${name}(?: [^<>]*)?>([^<]*)<`, 'g')
  return Array.from(xml.matchAll(element), ([, text = '']) =>
    text.trim().replace(/&(\w+);/g, (whole, entity: string) => ENTITIES[entity] ?? whole),
  )
}

const lastNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** Reads a page of ListObjectsV2. Returns undefined if the text is not one. */
export function readBucketPage(
  xml: string,
): { readonly names: readonly string[]; readonly next: string | undefined } | undefined {
  const [isTruncated] = textsOf(xml, 'IsTruncated')
  const [next] = isTruncated === 'true' ? textsOf(xml, 'NextContinuationToken') : []
  if (isTruncated !== 'false' && !next) return undefined
  return { names: textsOf(xml, 'Key').map(lastNameOf), next }
}

/** Returns the files in a response to PROPFIND (RFC 4918, section 9.1). */
export function readWebDavListing(xml: string): readonly string[] {
  return xml
    .split(/<\/(?:[\w.-]{1,64}:)?response\s*>/)
    .filter((response) => !/<(?:[\w.-]{1,64}:)?collection[\s/>]/.test(response))
    .flatMap((response) => textsOf(response, 'href').slice(0, 1).map(lastNameOf))
}
