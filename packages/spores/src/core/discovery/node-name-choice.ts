/** Chooses the first name of a node. */

/** The length of a DNS label (RFC 1035, section 2.3.4). */
const NAME_CHARS_MAX = 63

/**
 * Turns a host name into a valid node name: `NUC_1.lan` becomes `nuc-1`. If it would not start with
 * a letter, it gets the prefix `node`.
 */
export function nameFromHostName(hostName: string): string {
  const [label = ''] = hostName.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase().split('.')
  const words = label.match(/[a-z0-9]+/g) ?? []
  const name = (/^[a-z]/.test(words[0] ?? '') ? words : ['node', ...words]).join('-')
  return shortened(name, NAME_CHARS_MAX)
}

/** Returns the first of `wanted`, `wanted-2`, `wanted-3` and so on that is not taken. */
export function freeName(wanted: string, taken: ReadonlySet<string>): string {
  let name = wanted
  for (let number = 2; taken.has(name); number++) {
    const suffix = `-${number}`
    name = shortened(wanted, NAME_CHARS_MAX - suffix.length) + suffix
  }
  return name
}

function shortened(name: string, charsMax: number): string {
  return name.slice(0, charsMax).replace(/-+$/, '')
}
