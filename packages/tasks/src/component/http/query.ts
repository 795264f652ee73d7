import { UsageError } from '@mycelium/component'
import { taskPath, taskSettings, type TaskSettings } from '../commands.ts'

/** The query parameter of each setting. They have the names of the command line's options. */
const PARAMETERS: Readonly<Record<keyof TaskSettings, string>> = {
  args: 'arg',
  env: 'env',
  inputPath: 'as',
  memoryMebibytes: 'memory',
  timeoutSeconds: 'timeout',
  requires: 'requires',
  liarsMax: 'liars',
}
const KNOWN: readonly string[] = [...Object.values(PARAMETERS), 'copy', 'verify']
const SETTINGS = taskSettings()

/** @throws {UsageError} a parameter is unknown or invalid */
export function parseQuery(query: URLSearchParams): {
  readonly settings: TaskSettings
  readonly copies: readonly { readonly hash: string; readonly path: string }[]
} {
  if ([...query.keys()].some((name) => !KNOWN.includes(name)))
    throw new UsageError(`the query may have only ${KNOWN.join(', ')}`)
  const numberOf = (name: string): number | undefined =>
    query.has(name) ? Number(query.get(name) || NaN) : undefined
  if (!/^(?:|1|true)$/.test(query.get('verify') ?? ''))
    throw new UsageError('verify takes no value')
  const liarsMax = numberOf('liars') ?? 0
  const { data: settings, error } = SETTINGS.safeParse({
    args: query.getAll('arg'),
    env: query.getAll('env'),
    inputPath: query.get('as') ?? undefined,
    memoryMebibytes: numberOf('memory'),
    timeoutSeconds: numberOf('timeout'),
    requires: query.getAll('requires').flatMap((list) => list.split(',')),
    liarsMax: liarsMax === 0 && query.has('verify') ? 1 : liarsMax,
  })
  if (settings === undefined) {
    const [issue] = error.issues
    throw new UsageError(`${PARAMETERS[issue?.path[0] as keyof TaskSettings]}: ${issue?.message}`)
  }
  const copies = query.getAll('copy').map((copy) => {
    const [, hash, path = ''] = /^([0-9a-f]{64}):(.*)$/s.exec(copy) ?? []
    if (hash && taskPath.safeParse(path).success) return { hash, path }
    throw new UsageError('copy must be HASH:/PATH')
  })
  return { settings, copies }
}
