/** Finds the variables that a project's files use and set. Compose itself interpolates them. */
import type { Outline, OutlineEntry, Spot } from './outline.ts'

export interface VariableUse extends Spot {
  readonly name: string
  /** `default` has a fallback value, and `needed` is written `${NAME:?}`. */
  readonly form: 'plain' | 'default' | 'needed'
  /** True for cases like `pa$sword`, where the apparent name may be part of a secret. */
  readonly isAccident: boolean
}

/** The first path key of an env file's entries: it sets Compose's variables or a container's. */
export type EnvRole = '.env' | 'env_file'

const USE = /\$(?:\$|\{([A-Za-z_]\w*)(:?[-+?])?|([A-Za-z_]\w*))/g
const ASSIGNED_NAME = /[^\S\n]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:]/
const QUOTED = /[ \t]*(?:'((?:[^'\\]|\\[^])*)'|"((?:[^"\\]|\\[^])*)")/
/** Matches an assignment, whose value may span lines if it is in quotes, or any other line. */
const ASSIGNMENT = new RegExp(`(?:${ASSIGNED_NAME.source}(?:${QUOTED.source})?)?([^\\n]*)\\n?`, 'g')

export function outlineEnvFile(text: string, file: string, role: EnvRole): OutlineEntry[] {
  let line = 1
  return [...text.matchAll(ASSIGNMENT)].flatMap(([whole, name, single, double, rest = '']) => {
    const first = line
    line += whole.split('\n').length - 1
    if (name === undefined) return []
    const value =
      single === undefined ? (double ?? rest.replace(/\s#.*/, '').trim()) : literal(single)
    return { file, line: first, path: [role, name], value }
  })
}

/** Escapes `$`, so that Compose sees no variable in the text. */
export function literal(text: string): string {
  return text.split('$').join('$$')
}

/** The inverse of {@link literal}. */
export function unescaped(text: string): string {
  return text.split('$$').join('$')
}

const spotOf = ({ file, line }: Spot): Spot => (line === undefined ? { file } : { file, line })

export function usesIn(outline: Outline): VariableUse[] {
  return outline.flatMap((entry): VariableUse[] => {
    const { value = '', path } = entry
    const spot = spotOf(entry)
    if (/^(?:secrets|configs)$/.test(path[0] ?? '') && path[2] === 'environment') {
      if (/^\w+$/.test(value)) return [{ ...spot, name: value, form: 'needed', isAccident: false }]
    }
    if (!value.includes('$')) return []
    return [...value.matchAll(USE)].flatMap(({ 1: braced, 2: sign, 3: bare, index }) => {
      const name = braced ?? bare
      if (name === undefined) return []
      const form = sign === undefined ? 'plain' : sign.endsWith('?') ? 'needed' : 'default'
      const isAccident =
        !braced &&
        (/[a-z]/.test(name) || (/\w/.test(value[index - 1] ?? '') && !name.includes('_')))
      return { name, form, isAccident, ...spot }
    })
  })
}

/** Returns the first of `uses` for each name. */
export function firstByName<Use extends { readonly name: string }>(
  uses: readonly Use[],
): Map<string, Use> {
  return new Map(uses.toReversed().map((use) => [use.name, use]))
}

export interface Setting extends Spot {
  readonly service: string
  readonly name: string
  /** The value. If undefined, it comes from the variable of the same name. */
  readonly value: string | undefined
}

/** Returns the `environment` entries of all services, in list or mapping form. */
export function settingsIn(outline: Outline): Setting[] {
  return outline.flatMap((entry) => {
    const { path, value, keyRange } = entry
    const [section, service = '', part, key] = path
    if (section !== 'services' || part !== 'environment' || key === undefined) return []
    if (keyRange) return { service, name: key, value, ...spotOf(entry) }
    const [, name = '', given] = /^([^=]*)(?:=(.*))?$/s.exec(value ?? '') ?? []
    return { service, name, value: given, ...spotOf(entry) }
  })
}

export function assignmentsIn(outline: Outline, role: EnvRole): [string, string][] {
  return outline
    .filter(({ path }) => path[0] === role)
    .map(({ path, value = '' }) => [path[1] ?? '', unescaped(value)])
}

/** Formats a variable so that Compose reads the same value from an env file. */
export function envLine([name, value]: readonly [string, string]): string {
  if (/^[\w+/=.@:-]*$/.test(value)) return `${name}=${value}`
  const escaped = value
    .replaceAll(/[\\"$]/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
  return `${name}="${escaped}"`
}
