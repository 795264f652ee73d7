/** Reads and checks the variables with which acme.sh logs in at a DNS provider. */

export type Credentials = Readonly<Record<string, string>>

/** Parses lines of `NAME=VALUE`, as in an env file. Returns the number of a line that is none. */
export function parseCredentials(text: string): Credentials | number {
  const pairs: [string, string][] = []
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue
    const [, name, rest = ''] = /^(?:export\s+)?(\w+)\s*=\s*(.*)$/.exec(line.trim()) ?? []
    if (name === undefined) return index + 1
    const quoted = /^["'“‘](.*?)["'”’](?:\s+#.*)?$/.exec(rest)?.[1]
    pairs.push([name, quoted ?? rest.replace(/\s#.*/, '').trim()])
  }
  return Object.fromEntries(pairs)
}

/**
 * Returns the variables that a provider's script describes at its top, or reads or saves as a
 * setting. Some descriptions are wrong, so a name that occurs nowhere else does not count.
 */
export function variablesOf(script: string): string[] {
  const info = /^dns_\w+_info='([^']*)'/m.exec(script)?.[1] ?? ''
  const lists = info.match(/^Options.*\n(?: .*\n)*/gm) ?? []
  const described = lists.join('').match(/(?<=^ +)\w+/gm) ?? []
  const read = script.match(/(?<=\$\{)\w+(?=:-"?\$\(_read(?:account|domain)conf)/g) ?? []
  const saved = script.match(/(?<=_saveaccountconf\w* +"?)(\w+)(?="? +"\$\{?\1\b)/g) ?? []
  const code = script.replace(info, '')
  return [...new Set([...described, ...read, ...saved])].filter((name) => code.includes(name))
}

/**
 * Returns the credentials under the provider's spelling of their names, or what is wrong. Other
 * variables are refused, since some would make the shell or acme.sh run commands.
 */
export function checkCredentials(
  given: Credentials,
  known: readonly string[],
): Credentials | string {
  const checked: Record<string, string> = {}
  const listed = `This provider takes: ${known.join(', ')}`
  for (const [written, value] of Object.entries(given)) {
    const name = known.find((one) => one.toLowerCase() === written.toLowerCase())
    if (name === undefined) return `the variable ${written.slice(0, 24)} is unknown. ${listed}`
    // acme.sh stores values between single quotes, and evaluates that file.
    if (/['\p{Cc}]/u.test(value)) return `${name} cannot contain ' or a control character`
    if (value !== '') checked[name] = value
  }
  return Object.keys(checked).length > 0 ? checked : `no variable is set. ${listed}`
}
