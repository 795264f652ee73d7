/** Which variables a project's files use and set. Their values are Compose's business. */
import type { Outline, OutlineEntry, Spot } from './outline.ts'

export interface VariableUse extends Spot {
  readonly name: string
  /** `default`: it says what holds without a value. `needed`: as `${NAME:?}`. */
  readonly form: 'plain' | 'default' | 'needed'
  /** As in `pa$sword`: what looks like its name may be a part of a secret. */
  readonly isAccident: boolean
}

/** First key of the entries of an env file: whether it sets variables, or a container's. */
export type EnvRole = '.env' | 'env_file'

const USE = /\$(?:\$|\{([A-Za-z_]\w*)(:?[-+?])?|([A-Za-z_]\w*))/g
const ASSIGNMENT = /^\s*(?:export\s+)?([\w.-]+)\s*[=:](.*)$/
const SECRET_NAME = /pass|pwd?$|secret|key|token|salt|credential|auth|dsn/i
/** Anything shorter is found in every sentence. */
const SECRET_LENGTH_MIN = 4

export function outlineEnvFile(text: string, file: string, role: EnvRole): OutlineEntry[] {
  return text.split('\n').flatMap((line, index) => {
    const [, name, rest = ''] = ASSIGNMENT.exec(line) ?? []
    if (name === undefined) return []
    const [, single, double] = /^\s*(?:'([^']*)|"((?:[^"\\]|\\.)*))/.exec(rest) ?? []
    const value =
      single === undefined ? (double ?? rest.replace(/\s#.*/, '').trim()) : literal(single)
    return { file, line: index + 1, path: [role, name], value }
  })
}

/** So that Compose sees no variable in it. */
export function literal(text: string): string {
  return text.split('$').join('$$')
}

/** The inverse of {@link literal}. */
export function unescaped(text: string): string {
  return text.split('$$').join('$')
}

export function usesIn(outline: Outline): VariableUse[] {
  return outline.flatMap(({ value = '', path, ...spot }): VariableUse[] => {
    if (/^(?:secrets|configs)$/.test(path[0] ?? '') && path[2] === 'environment') {
      if (/^\w+$/.test(value)) return [{ ...spot, name: value, form: 'needed', isAccident: false }]
    }
    return [...value.matchAll(USE)].flatMap(({ 1: braced, 2: sign, 3: bare, index }) => {
      const name = braced ?? bare
      if (name === undefined) return []
      const form = sign === undefined ? 'plain' : sign.endsWith('?') ? 'needed' : 'default'
      const isAccident =
        !braced &&
        (/[a-z]/.test(name) || (/\w/.test(value[index - 1] ?? '') && !name.includes('_')))
      return { ...spot, name, form, isAccident }
    })
  })
}

export interface Setting extends Spot {
  readonly service: string
  readonly name: string
  /** Absent: it is that of the variable with this name. */
  readonly value: string | undefined
}

/** What services have under `environment`, as a list or as a mapping. */
export function settingsIn(outline: Outline): Setting[] {
  return outline.flatMap(({ path, value, keyRange, ...spot }) => {
    const [section, service = '', part, key] = path
    if (section !== 'services' || part !== 'environment' || key === undefined) return []
    const [, name = '', given] = /^([^=]*)(?:=(.*))?$/s.exec(value ?? '') ?? []
    return { ...spot, service, ...(keyRange ? { name: key, value } : { name, value: given }) }
  })
}

export function assignmentsIn(outline: Outline, role: EnvRole): [string, string][] {
  return outline
    .filter(({ path }) => path[0] === role)
    .map(({ path, value = '' }) => [path[1] ?? '', unescaped(value)])
}

/** For what Compose says, which quotes values. */
export function withoutSecrets(
  text: string,
  outline: Outline,
  environment: Readonly<Record<string, string>>,
): string {
  return [
    ...Object.entries(environment),
    ...assignmentsIn(outline, '.env'),
    ...assignmentsIn(outline, 'env_file'),
    ...settingsIn(outline).map(({ name, value = '' }) => [name, value] as const),
  ]
    .filter(
      ([name, value]) =>
        name !== 'PWD' && SECRET_NAME.test(name) && value.length >= SECRET_LENGTH_MIN,
    )
    .sort(([, one], [, other]) => other.length - one.length)
    .reduce((rest, [, value]) => rest.replaceAll(value, '***'), text)
    .replaceAll(/(?<=:\/\/)[^\s/@]+(?=@)/g, '***')
}
