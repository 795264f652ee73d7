/** The kinds of file that `deploy` accepts. `manifest` is a VM manifest. */
export type FileKind = 'compose' | 'kubernetes' | 'manifest'

/** Detects a file's kind without parsing it, so that invalid YAML gets the right parser's error. */
export function kindOfText(text: string): FileKind | undefined {
  const bare = text.replaceAll(/^[ \t]*#.*$/gm, '')
  const has = (key: string): boolean =>
    new RegExp(`(?:^|[\\s{,])["']?(?:${key})["']?\\s*:`).test(bare)
  if (/\bkind["']?\s*:\s*\W?Endophyte/.test(bare)) return 'manifest'
  // Check top-level keys first: Compose and Kubernetes files may embed each other.
  if (/^(?:services|include) *:/m.test(bare)) return 'compose'
  if (has('apiVersion') && has('kind'))
    return /mycelium\.network\/v|Endophyte/i.test(bare) ? 'manifest' : 'kubernetes'
  if (has('services?|include|image|build')) return 'compose'
  return has('apiVersion|kind') ? 'manifest' : undefined
}
