/** Generates the shell scripts that run in the guest. Every value goes through {@link quoted}. */
import { type ComposeModel, PROJECT_FOLDER } from '../model/project-source.ts'
import { directStart, type Waves, wavesOf } from './direct-start.ts'
import { bootRound, shareKeysOf, type ShareNeeds } from './boot-round.ts'

/** A root-only directory for the deploy state, the credentials and the two scripts. */
export const OWN_FOLDER = '/srv/mycelium'
/**
 * A directory, empty at each boot, in which the boot script and an apply flag that they run
 * Compose.
 */
export const TURN_FOLDER = '/run/mycelium-turn'

/**
 * The script in `OWN_FOLDER` that sets the guest's kernel. The guest runs it before the engine. The
 * boot script runs it again, for the modules that the engine has loaded, and for older guests.
 */
export const SETTINGS_FILE = 'sysctls'

/** Where a job that configures the engine sees the guest's own /etc and /run. */
export const GUEST_ROOT = '/guest'

/** The services that the boot script must know about. */
export interface Roster {
  /** The dependencies of each service. */
  readonly services: Readonly<Record<string, readonly string[]>>
  readonly stopped: readonly string[]
  /** Absent if the project uses no shares. */
  readonly shares?: ShareNeeds
  /** Absent if the project is on no private network. */
  readonly hasVlans?: true
  /**
   * The services in groups that start one after another. Absent if only Compose can start them, and
   * in the rosters of older releases.
   */
  readonly waves?: Waves
}

/**
 * The command that turns off the VLAN filter of the guest's card. QEMU empties that filter when it
 * loads a guest, which would then receive nothing from its private networks.
 */
export const ACCEPT_VLANS: readonly string[] = 'busybox ip link set eth0 promisc on'.split(' ')

/** Quotes words so that the shell takes them literally. */
export function quoted(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
}

/** Returns a script that first sets these variables, without exporting them. */
export function withVariables(
  variables: Readonly<Record<string, string | number>>,
  script: string,
): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${quoted(`${value}`)}\n`)
  return lines.join('') + script
}

/**
 * Returns a script that runs Compose with its arguments. It holds both the model and the secrets,
 * so that they change atomically and appear in no process's arguments.
 */
export function composeScript(
  name: string,
  model: ComposeModel,
  environment: Readonly<Record<string, string>>,
): string {
  const variables = Object.entries({
    ...environment,
    DOCKER_CONFIG: OWN_FOLDER,
    DOCKER_HOST: 'unix:///run/docker.sock',
  })
  // Compose reads JSON as YAML, which forbids these characters or treats them as line breaks.
  const text = JSON.stringify(model).replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return `export ${quoted(...variables.map((pair) => pair.join('=')))}
exec /usr/bin/docker-compose --ansi never --progress plain --env-file /dev/null \\
  --project-directory ${PROJECT_FOLDER} -p ${quoted(name)} -f - "$@" <<'MODEL'
${text}
MODEL`
}

/** The inverse of {@link composeScript}. The model is JSON. */
export function parseComposeScript(script: string): {
  readonly name: string
  readonly modelText: string
  readonly environment: Readonly<Record<string, string>>
} {
  const exports = script.slice(0, script.lastIndexOf('\nexec '))
  const pairs = [...exports.matchAll(/'([^'=]*)=([^']*(?:'\\''[^']*)*)'/g)].map(
    ([, name = '', value = '']) => [name, value.replaceAll(`'\\''`, "'")] as const,
  )
  const [command = '', modelText = ''] = script.trimEnd().split('\n').slice(-3)
  const name = / -p '([^']*)'/.exec(command)?.[1] ?? ''
  return { name, modelText, environment: Object.fromEntries(pairs) }
}

const AS_IT_IS = ['--no-build', '--pull=never']
/**
 * Compose arguments that start services in order, creating missing containers but replacing none.
 */
export const UP: readonly string[] = ['up', ...AS_IT_IS, '--detach', '--no-recreate']
/** Compose arguments that create the missing containers and volumes, without starting any. */
export const CREATE: readonly string[] = [
  'up',
  ...AS_IT_IS,
  '--no-start',
  '--no-recreate',
  '--remove-orphans',
]
/** Compose arguments that recreate only the services that follow, without starting them. */
export const REPLACE: readonly string[] = [
  'up',
  ...AS_IT_IS,
  '--no-start',
  '--no-deps',
  '--force-recreate',
  '--remove-orphans',
  '--',
]

/** Returns the script that the guest runs after each boot. Its first line is the roster. */
export function bootScript(roster: Roster): string {
  const { services, stopped, shares, waves } = roster
  const compose = (...words: string[]): string => quoted('sh', `${OWN_FOLDER}/compose`, ...words)
  const wanted = Object.keys(services).filter((name) => !stopped.includes(name))
  const only = stopped.length === 0 ? [] : ['--no-deps', '--', ...wanted]
  const stop = stopped.length === 0 ? '' : compose('stop', '--', ...stopped)
  const direct = waves ? directStart(waves.map((names) => quoted(...names))) : ''
  const start = shares
    ? bootRound({
        wanted: wanted.map((name) => quoted(name, ...(shares[name] ?? []))),
        ...{ stop, up: compose(...UP, '--no-deps', '--') },
        ...{ ownFolder: OWN_FOLDER, turnFolder: TURN_FOLDER },
      })
    : `${stop || direct}\n${wanted.length === 0 ? '' : compose(...UP, ...only)}`
  return `#${JSON.stringify(roster)}
[ ! -e ${OWN_FOLDER}/${SETTINGS_FILE} ] || sh ${OWN_FOLDER}/${SETTINGS_FILE}
${roster.hasVlans ? `${quoted(...ACCEPT_VLANS)}\n` : ''}set -e
mkdir -p ${TURN_FOLDER}
trap 'rm -f ${TURN_FOLDER}/boot' EXIT
: > ${TURN_FOLDER}/boot
[ -e ${OWN_FOLDER}/compose ] && [ ! -e ${TURN_FOLDER}/applied ] || exit 0
${start}`
}

/** Extracts the roster from a boot script, as JSON. */
export const rosterTextOf = (script: string): string => script.slice(1, script.indexOf('\n'))

export function rosterOf(model: ComposeModel): Roster {
  const pairs = Object.entries(model.services).map(
    ([name, { depends_on = {} }]) => [name, Object.keys(depends_on)] as const,
  )
  const hasVlans = Object.values(model.networks ?? {}).some(({ driver }) => driver === 'ipvlan')
  const roster = { services: Object.fromEntries(pairs), stopped: [], ...(hasVlans && { hasVlans }) }
  const needs = pairs.flatMap(([name]) => {
    const keys = withDependencies(roster, [name]).flatMap((one) => shareKeysOf(model, one))
    return keys.length === 0 ? [] : [[name, [...new Set(keys)]] as const]
  })
  if (needs.length > 0) return { ...roster, shares: Object.fromEntries(needs) }
  const waves = wavesOf(model)
  return waves ? { ...roster, waves } : roster
}

/** Returns these services and their transitive dependencies. */
export function withDependencies({ services }: Roster, names: readonly string[]): string[] {
  const all = new Set(names)
  for (const name of all) for (const other of services[name] ?? []) all.add(other)
  return [...all]
}
