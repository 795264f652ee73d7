/** Names the variable behind a refusal. Compose sees only the gap that an empty one leaves. */
import { advise, type Advised, advisedOf, withoutRemedy } from '@mycelium/interface/errors'
import type { Outline, OutlineEntry } from '../model/outline.ts'
import { assignmentsIn } from '../model/variables.ts'

/** Matches an escaped `$`, or a variable that has no default or an empty one. */
const BARE_USE = /\$(?:\$|\{([A-Za-z_]\w*)(?::?-)?\}|([A-Za-z_]\w*))/g
/** Matches the keys of a service whose values may be any text. */
const FREE_TEXT = /^(?:environment|labels|command|entrypoint|healthcheck|x-.*)$/
/** Stands for a variable that has a value. */
const FILLED = 'x'

/** An entry with variables that are empty. */
export interface Gap {
  readonly entry: OutlineEntry
  readonly names: readonly string[]
  /** The value without them. */
  readonly rest: string
}

/**
 * Finds the entries that use an empty variable outside free text.
 * @param values - the variables that are set, besides those of the env files
 */
export function gapsIn(outline: Outline, values: Readonly<Record<string, string>>): Gap[] {
  const given = new Map([...assignmentsIn(outline, '.env'), ...Object.entries(values)])
  return outline.flatMap((entry) => {
    const { path, value = '' } = entry
    const [section = '', , key] = path
    const isOfModel = /^(?:services|volumes|networks|secrets|configs)$/.test(section)
    if (!isOfModel || key === undefined || FREE_TEXT.test(key)) return []
    const names = new Set<string>()
    const rest = value.replaceAll(BARE_USE, (_, braced?: string, bare?: string) => {
      const name = braced ?? bare
      // A bare name in lower case is more likely a part of a password than a variable.
      if (name === undefined || given.get(name) || /[a-z]/.test(bare ?? '')) return FILLED
      names.add(name)
      return ''
    })
    return names.size > 0 ? { entry, names: [...names], rest } : []
  })
}

/** True if one of the parts that colons separate is missing, as in `:/data`. */
export const lacksPart = ({ rest }: Gap): boolean => /(?:^|:)(?::|$|\/(?:tcp|udp)$)/.test(rest)

/** Rewrites a refusal of the gap's entry, so that it names the variables and their remedy. */
export function blaming({ names }: Gap, said: string | Advised): Advised {
  const [verb, pronoun] = names.length === 1 ? ['is', 'it'] : ['are', 'each']
  const cause = withoutRemedy(advisedOf(said))
  return advise(`${names.join(', ')} ${verb} not set, or empty: ${cause}`, `set ${pronoun} in .env`)
}

/** Returns a warning if the gap is the address of a port, which is then open to the whole LAN. */
export function openPortWarning({ entry: { path }, names, rest }: Gap): Advised | undefined {
  const isAddress = path[4] === 'host_ip' ? rest === '' : /^(?:\[\])?:[^:]*:[^:]+$/.test(rest)
  if (path[2] !== 'ports' || !isAddress) return undefined
  return advise(
    `${names.join(', ')} is not set, or empty, so this port of ${path[1]} is open to the whole ` +
      'LAN',
    `set ${names[0]} in .env, to 127.0.0.1 to close it or to 0.0.0.0 to keep it open`,
  )
}
