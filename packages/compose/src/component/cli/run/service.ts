/** Translates the options of `docker run` into a Compose file. */
import { UsageError } from '@mycelium/component'
import { Option } from 'commander'
import type { ComposeMount } from '../../../core/model/project-source.ts'
import { literal } from '../../../core/model/variables.ts'
import type { ProjectOptions } from '../deploy/options.ts'
import { DOCKER_OPTIONS } from './docker-options.ts'

export interface RunOptions extends ProjectOptions {
  readonly [letter: string]: unknown
  readonly env?: readonly string[]
  readonly envFile?: readonly string[]
  readonly volume?: readonly string[]
  readonly mount?: readonly string[]
  readonly ulimit?: readonly string[]
  readonly guestMemory?: number
  readonly replace?: true
  readonly rm?: true
}

interface Container {
  readonly name: string
  readonly image: string
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
}

const MOUNT_FIELD = /^(?:type|source|src|target|destination|dst|readonly|ro)$/

export function composeFileOf({ name, command, ...rest }: Container, options: RunOptions): string {
  const { memory, cpus, volume = [], mount = [], ulimit = [] } = options
  const mounts = mount.map(mountOf)
  const service = {
    ...serviceKeysOf(options),
    ...rest,
    ...(command.length > 0 && { command }),
    ...(memory && { mem_limit: `${memory}m` }),
    cpus,
    volumes: [...volume, ...mounts],
    ulimits: Object.fromEntries(ulimit.map(limitOf)),
  }
  const named = [
    ...volume.flatMap((one) => /^(\w[\w.-]*):/.exec(one)?.[1] ?? []),
    ...mounts.flatMap(({ type, source }) => (type === 'volume' && source ? source : [])),
  ]
  const file = {
    services: { [name]: service },
    volumes: Object.fromEntries(named.map((one) => [one, {}])),
  }
  // Escape all strings, since the shell has already expanded variables.
  return JSON.stringify(file, (_, value: unknown) =>
    typeof value === 'string' ? literal(value) : value,
  )
}

function serviceKeysOf(options: RunOptions): object {
  const service: Record<string, unknown> = {}
  for (const [flags, path] of DOCKER_OPTIONS) {
    const given = options[new Option(flags).attributeName()]
    if (given === undefined) continue
    const value = Array.isArray(given) ? [...new Set(given)].filter(Boolean) : given
    const [key = '', inner] = path.replace('[]', '').split('.')
    service[key] = inner ? { ...(service[key] as object | undefined), [inner]: value } : value
  }
  return service
}

function mountOf(text: string): ComposeMount {
  const fields = new Map(
    text.split(',').map((field) => {
      const [key = '', value = 'true'] = field.split(/=(.*)/s)
      if (MOUNT_FIELD.test(key)) return [key, value]
      throw new UsageError(`--mount has no field ${key} here`, { remedy: 'write a Compose file' })
    }),
  )
  const source = fields.get('source') ?? fields.get('src')
  const target = fields.get('target') ?? fields.get('destination') ?? fields.get('dst')
  if (target === undefined) throw new UsageError('--mount needs target=FOLDER')
  const isReadOnly = /^(?:true|1)$/i.test(fields.get('readonly') ?? fields.get('ro') ?? '')
  return {
    type: fields.get('type') ?? 'volume',
    ...(source && { source }),
    target,
    read_only: isReadOnly,
  }
}

function limitOf(text: string): [string, object] {
  const [, name, soft, hard = soft] = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(text) ?? []
  if (name === undefined) throw new UsageError(`--ulimit must be NAME=SOFT[:HARD], got ${text}`)
  return [name, { soft: Number(soft), hard: Number(hard) }]
}
