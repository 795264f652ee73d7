/** Masks secrets in Compose's output, which quotes values. */
import type { Outline } from '../model/outline.ts'
import { assignmentsIn, settingsIn, usesIn } from '../model/variables.ts'

const SECRET_NAME = /pass|pwd?$|secret|key|token|salt|credential|auth|dsn/i
/** The shortest secret that is masked. Shorter strings occur in any sentence. */
const SECRET_LENGTH_MIN = 4
/** The keys of a service whose values name something. */
const NAMING_KEYS = new Set([
  ...['networks', 'volumes', 'secrets', 'configs', 'depends_on', 'links', 'extends', 'env_file'],
  ...['image', 'container_name', 'network_mode', 'volumes_from'],
])
/** The nouns of Compose's own sentences. */
const NOUNS = ['service', 'network', 'volume', 'secret', 'config', 'project', 'variable', 'file']
const WORD = /[\w-]+/g

/**
 * Returns a function that masks the project's secrets in a text. Names stay as they are, even if a
 * password is a part of one: stars in a known name would give the password away.
 */
export function maskerOf(
  outline: Outline,
  environment: Readonly<Record<string, string>>,
): (text: string) => string {
  const secrets = [
    ...Object.entries(environment),
    ...assignmentsIn(outline, '.env'),
    ...assignmentsIn(outline, 'env_file'),
    ...settingsIn(outline).map(({ name, value = '' }) => [name, value] as const),
  ]
    .filter(([name]) => name !== 'PWD' && SECRET_NAME.test(name))
    .map(([, value]) => value)
    .filter(({ length }) => length >= SECRET_LENGTH_MIN)
    .sort((one, other) => other.length - one.length)
  const names = new Set([...NOUNS, ...namesIn(outline)])
  const mask = (text: string, secret: string): string => {
    if (!text.includes(secret)) return text
    return /^[\w-]+$/.test(secret)
      ? text.replaceAll(WORD, (word) => (names.has(word) ? word : word.replaceAll(secret, '***')))
      : text.replaceAll(secret, '***')
  }
  return (text) => secrets.reduce(mask, text).replaceAll(/(?<=:\/\/)[^\s/@]+(?=@)/g, '***')
}

/** Returns the words of all keys and variable names, and of the references that services make. */
function namesIn(outline: Outline): string[] {
  const texts = outline.flatMap(({ path, value = '' }) => {
    const isNaming = path[0] === 'services' && NAMING_KEYS.has(path[2] ?? '')
    return [path.at(-1) ?? '', isNaming ? value : '']
  })
  const variables = usesIn(outline).flatMap(({ name, isAccident }) => (isAccident ? [] : name))
  return [...texts, ...variables].flatMap((text) => text.match(WORD) ?? [])
}
