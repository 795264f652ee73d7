/** `manifest`: of a VM. */
export type FileKind = 'compose' | 'kubernetes' | 'manifest'

/** By its text, so that one with a fault in its YAML still gets the right reader's message. */
export function kindOfText(text: string): FileKind | undefined {
  const bare = text.replaceAll(/^[ \t]*#.*$/gm, '')
  const has = (key: string): boolean =>
    new RegExp(`(?:^|[\\s{,])["']?(?:${key})["']?\\s*:`).test(bare)
  if (/\bkind["']?\s*:\s*\W?Endophyte/.test(bare)) return 'manifest'
  // Each may have files of the other inside.
  if (/^(?:services|include) *:/m.test(bare)) return 'compose'
  if (has('apiVersion') && has('kind'))
    return /mycelium\.network\/v|Endophyte/i.test(bare) ? 'manifest' : 'kubernetes'
  if (has('services?|include|image|build')) return 'compose'
  return has('apiVersion|kind') ? 'manifest' : undefined
}
